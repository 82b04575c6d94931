import type { AddonId, AppId, PeerId } from '../ids.ts';
import type { Addon } from '../ledger/addons/addon-types.ts';
import type { Engine } from '../ledger/volumes/roles-types.ts';
import type { DiskCopy } from '../ledger/backups/copy-types.ts';
import type { FileContent } from './file-browser.ts';

/** What a scratch server needs to dump one add-on's database. */
export type KeptSource = {
  readonly server: AppId;
  readonly engine: Engine;
  readonly addon: AddonId;
  /** A tar archive of the engine's folder. */
  readonly input: AsyncIterable<Uint8Array>;
  readonly sizeMiB: number;
  readonly hosts: readonly PeerId[];
};

/** `silent` has the names of the hosts that did not answer. */
export type DiskCopies = { readonly copies: readonly DiskCopy[]; readonly silent: readonly string[] };

/** Without `all`, only `volumes/.kept` is listed. The copy that `id` names comes with all of its paths. */
export type DiskQuery = { readonly all: boolean; readonly id?: string | undefined };

/** The folders that all hosts have set aside. Works on any peer. */
export interface KeptData {
  /** @param host the only host to ask */
  list(query: DiskQuery, host?: PeerId): Promise<DiskCopies>;
  /** @param path raw, and empty for the whole folder */
  read(copy: DiskCopy, path: string): Promise<FileContent>;
  /** Replaces the contents of `into` with what the copy has of `from`. Never changes the copy. */
  load(copy: DiskCopy, from: Addon, into: Addon, signal: AbortSignal): Promise<void>;
  destroy(copy: DiskCopy): Promise<void>;
}
