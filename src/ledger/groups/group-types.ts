import type { AppId, ProcessType } from '../../ids.ts';
import type { Hlc } from '../hlc.ts';

/** Limits a service's given ports, and separately those that its image exposes. */
export const SERVICE_PORTS_MAX = 32;
/** Stands for the unlisted ports of an open app's service. */
export const ANY_PORT = 0;

/** A process type that its group reaches by name. */
export type NamedService = {
  readonly type: ProcessType;
  readonly names: readonly string[];
  /** TCP ports in addition to those that `servicePorts` finds. */
  readonly ports: readonly number[];
};

/** See networks-of.ts. `user` is in lower case, or null for the admins. */
export type SharedNetwork = { readonly name: string; readonly user: string | null };

/** An app's place in a group. A group exists while it has an app. */
export type AppGroup = {
  /** Keeps apart the groups that different users gave one name during a split. */
  readonly id: string;
  readonly name: string;
  /** Empty if the app only connects to others. */
  readonly services: readonly NamedService[];
  /** Higher than that of every app that was in the group when this one joined. Absent before version 6. */
  readonly place?: number | undefined;
  /** The app's services accept every TCP and UDP port, and its dynos find service names in DNS. */
  readonly isOpen?: boolean | undefined;
  /** Sorted by name. */
  readonly networks?: readonly SharedNetwork[] | undefined;
};

/** `joinedAt` is the app's earliest write to this group. It orders apps with the same `place`. */
export type JoinedGroup = AppGroup & { readonly joinedAt?: Hlc | undefined };

export type GroupBody = { readonly kind: 'group.set'; readonly app: AppId; readonly group: AppGroup | null };

/** A null group means leaving. */
export type GroupCommand = {
  readonly type: 'group.set';
  readonly app: AppId;
  readonly group: AppGroup | null;
};
