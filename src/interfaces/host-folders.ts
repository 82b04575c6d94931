import type { Found } from '../dynos/folders/sighting.ts';
import type { FolderPlace } from '../ledger/folders/folder-types.ts';

/** What a host has at a path. */
export type FolderCheck = {
  /** A `FolderState`. */
  readonly state: string;
  /** Absent unless the state is `ready`. */
  readonly place?: FolderPlace | undefined;
  readonly share?: string | null | undefined;
  readonly isEmpty?: boolean | undefined;
};

/** This host's folders, for the runtime. */
export interface HostFolders {
  /** Checks the folder now. Rejects with `unavailable` unless it is ready. */
  mustFind(name: string): Promise<Found>;
  /** Reports each ready folder once, and again when its mark changes or the handler has failed. */
  onFound(handler: (name: string, found: Found) => Promise<void>): void;
}
