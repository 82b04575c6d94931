import type { BlobId, OpId, PeerId } from '../../ids.ts';
import type { Sealed } from '../values.ts';
import type { Hlc } from '../hlc.ts';
import type { Policy } from '../protection/protection-types.ts';
import type { ClusterSetting } from '../settings/setting-types.ts';

/** Cluster-wide ops: founding, membership, stack images and allowed networks. */
export type ClusterBody =
  | {
      readonly kind: 'cluster.found';
      readonly name: string;
      readonly caCert: string;
      readonly caKey: Sealed;
      /** The settings and rules that the founder knew. Absent before version 6. */
      readonly safeguards?: readonly string[] | undefined;
      readonly format?: number;
    }
  /** Raises the cluster's format. The highest counts. */
  | { readonly kind: 'cluster.format'; readonly format: number }
  | {
      readonly kind: 'member.admit';
      readonly peer: PeerId;
      readonly invite: string | null;
      readonly name: string;
      readonly isAfterPorts?: true;
    }
  /**
   * `cut` has the last sequence number that still counts in each epoch of the peer's log. Later ops are stored but
   * ignored.
   */
  | { readonly kind: 'member.remove'; readonly peer: PeerId; readonly cut: Readonly<Record<string, number>> }
  /** Sets an architecture's stack image, a `.tar.zst` of the root file system. `name` is the Docker image name. */
  | {
      readonly kind: 'stack.set';
      readonly name: string;
      readonly arch: string;
      readonly blob: BlobId;
      readonly bytes: number;
      readonly changes?: PackageList | undefined;
      readonly madeAt?: number;
      readonly earlier?: readonly BlobId[] | undefined;
    }
  | { readonly kind: 'stack.check'; readonly arch: string; readonly check: StackCheck }
  /** Asks the hosts to build stack images. Null withdraws the order. */
  | { readonly kind: 'stack.order'; readonly order: StackOrder | null }
  /** Sets whether user-supplied URLs may point to `network`, an IP address or CIDR range. */
  | { readonly kind: 'network.allow'; readonly network: string; readonly isAllowed: boolean };

export type ClusterCommand =
  | {
      readonly type: 'cluster.found';
      readonly name: string;
      readonly peer: PeerId;
      readonly caCert: string;
      readonly caKey: Sealed;
      readonly key: string;
      readonly settingsOff?: readonly ClusterSetting[];
      readonly policy?: Policy;
      /** `FORMAT` by default. */
      readonly format?: number;
    }
  /** Does nothing unless it raises the format. The caller checks that all members have it. */
  | { readonly type: 'cluster.format'; readonly format: number }
  | {
      readonly type: 'member.admit';
      readonly peer: PeerId;
      readonly invite: string | null;
      readonly name: string;
    }
  /** `force` removes the peer even if its volumes are lost as a result. The tokens in `keep` stay valid. */
  | {
      readonly type: 'member.remove';
      readonly peer: PeerId;
      readonly force?: boolean;
      readonly keep?: readonly string[];
    }
  | {
      readonly type: 'stack.set';
      readonly name: string;
      readonly arch: string;
      readonly blob: BlobId;
      readonly bytes: number;
      readonly madeAt?: number;
    }
  /** Does nothing unless the image is still `blob`. */
  | { readonly type: 'stack.check'; readonly arch: string; readonly blob: BlobId; readonly event: CheckEvent }
  | { readonly type: 'stack.order'; readonly order: StackOrder | null }
  | { readonly type: 'network.allow'; readonly network: string; readonly isAllowed: boolean };

export type Member = {
  readonly peer: PeerId;
  readonly name: string;
  readonly state: 'member' | 'removed';
  /** The parents for the next op about this member. */
  readonly heads: readonly OpId[];
  readonly since: Hlc;
  /** Ports from before format 24 existed when it joined. They do not open on it by themselves. */
  readonly isAfterPorts?: true;
};

/** The root file system for Docker dynos and builds on one architecture. */
export type Stack = {
  readonly name: string;
  readonly arch: string;
  /** A `.tar.zst`. */
  readonly blob: BlobId;
  readonly bytes: number;
  readonly setAt: number;
  /** At a site: the office's date of an image that came from there. */
  readonly madeAt?: number;
  /** When apt last had nothing newer for this image, in wall ms. */
  readonly checkedAt?: number;
  /** What the renewal that made this image installed. */
  readonly changes?: PackageList;
  readonly check?: StackCheck;
  /** The images before it, newest first. A host that has one of them downloads only the changes. */
  readonly earlier?: readonly BlobId[];
};

/** `first` holds `NAME=VERSION`, and omits the end of a long list. */
export type PackageList = { readonly count: number; readonly first: readonly string[] };

/** The latest search for an image's updates. See `src/deploys/stack/plan-renewal.ts`. */
export type StackCheck = {
  readonly blob: BlobId;
  readonly state: 'due' | 'current' | 'changed' | 'failed';
  /** A user started it. */
  readonly isAsked: boolean;
  /** Counts the attempts that have ended. */
  readonly attempts: number;
  /** The host that made the last attempt, and the date on its clock. */
  readonly last: { readonly peer: PeerId; readonly at: number } | null;
  readonly succeededAt: number | null;
  /** Newer packages that apt did not install. */
  readonly held: PackageList;
  /** The hosts that have failed at the check that is due. */
  readonly tried: readonly PeerId[];
  /** Counts the checks that have failed in a row. */
  readonly failures: number;
  readonly cause: string | null;
};

export type CheckOutcome =
  | { readonly tag: 'current'; readonly held: PackageList }
  | {
      readonly tag: 'changed';
      readonly held: PackageList;
      readonly changes: PackageList;
      readonly blob: BlobId;
      readonly bytes: number;
    }
  | { readonly tag: 'failed'; readonly cause: string; readonly isFinal: boolean };
export type CheckEvent =
  | { readonly tag: 'asked' }
  | (CheckOutcome & { readonly peer: PeerId; readonly at: number });

/** It stays when it is done, for hosts of other architectures. See `src/deploys/stack/stack-order.ts`. */
export type StackOrder = {
  readonly id: string;
  /** The names of the stacks that each architecture needs. */
  readonly stacks: readonly string[];
  /** Images to build again. */
  readonly replaces: readonly BlobId[];
  /** The repository of Debian's base image. */
  readonly base: string;
};
