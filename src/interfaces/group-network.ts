import type { AppId, DynoId } from '../ids.ts';
import type { OpenLookups } from '../network/routing/table.ts';

/** A dyno in a container. `host` is its IPv4 address. */
export type NetworkedDyno = {
  readonly dyno: DynoId;
  readonly app: AppId;
  readonly host: string;
  /** The address belongs to the host or to another dyno. The group can reach this dyno, but gives it no names. */
  readonly isGuest?: true;
  /** The dyno's hostnames, as in /etc/hosts. */
  readonly ownNames?: string;
  /** Further entries for /etc/hosts, as `NAME:ADDRESS`. */
  readonly extraHosts?: readonly string[];
};

/** What the local dynos of one group may reach. */
export type GroupLinks = {
  readonly dynos: readonly (NetworkedDyno & {
    readonly names: readonly { readonly name: string; readonly address: string }[];
  })[];
  /** Connections to `address:port` go to the router's port `listener` on `Runtime.internalHost`. The first match counts. */
  readonly forwards: readonly {
    readonly address: string;
    /** May be `ANY_PORT`. */
    readonly port: number;
    readonly isUdp?: boolean;
    readonly listener: number;
  }[];
};

export interface GroupWatcher {
  /** The dyno starts once this resolves. It has service names only if `link` has included it by then. */
  admit(dyno: NetworkedDyno): Promise<void>;
  /** Whether the app's dynos find service names in DNS. */
  isOpen(app: AppId): boolean;
  /** A dyno has left `GroupNetwork.dynos`. */
  refresh(): void;
}

/** A runtime's part in service names. */
export interface GroupNetwork {
  /** All running and starting dynos, whether or not they are in a group. */
  dynos(): readonly NetworkedDyno[];
  lookups(): OpenLookups;
  watch(watcher: GroupWatcher): void;
  /** Replaces all links. The latest call wins, and a repetition is cheap. Retry if it rejects. */
  link(groups: readonly GroupLinks[]): Promise<void>;
}
