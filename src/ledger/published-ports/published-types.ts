import type { AppId, PeerId, ProcessType } from '../../ids.ts';

export type Protocol = 'tcp' | 'udp';

/** Consecutive ports. */
export type PortRange = { readonly protocol: Protocol; readonly first: number; readonly count: number };

/** Ports that every host accepts and passes to the dynos of one process type. */
export type Publication = PortRange & {
  readonly type: ProcessType;
  /** The dyno's port for `first`. For null, see `insideOf`. */
  readonly inside: number | null;
  readonly hasProxyProtocol: boolean;
  /** `AS_APP`, `EVERYONE`, or a value of the routing rule `allow`. Absent before format 24. See port-access.ts. */
  readonly allow?: string;
};

/** The members for which an admin has published the port. Absent before format 24: see `Member.isAfterPorts`. */
type ForHosts = { readonly hosts?: readonly PeerId[] };

/** `since` is the wall ms of the first publication. It survives changes, and decides conflicts. */
export type PublishedPort = Publication & ForHosts & { readonly since: number };

export type PublishedPortBody =
  | ({ readonly kind: 'port.publish'; readonly app: AppId; readonly since: number | null } & Publication &
      ForHosts)
  | {
      readonly kind: 'port.unpublish';
      readonly app: AppId;
      readonly protocol: Protocol;
      readonly first: number;
    };

export type PublishedPortCommand =
  /** Makes the ports from before format 24 follow their app's rules. */
  | { readonly type: 'port.limit' }
  | ({
      readonly type: 'port.publish';
      readonly app: AppId;
      readonly process: string;
      /** Extends a published port to the hosts that have joined since. */
      readonly isForAllHosts?: boolean;
    } & Omit<Publication, 'type'>)
  | {
      readonly type: 'port.unpublish';
      readonly app: AppId;
      readonly protocol: Protocol;
      readonly first: number;
    };

/** The port admits what the app's rules admit. */
export const AS_APP = 'app';
export const EVERYONE = 'everyone';
/** Part of each bound port's networks, because under Compose the host can connect to it. */
export const HOST_ITSELF = '127.0.0.0/8,::1';

export const PORT_MAX = 65_535;
/** Across the cluster. Each port costs every router a socket, and a UDP port costs one for each address of the host. */
export const PUBLISHED_PORTS_MAX = 2_000;
