import type { KeptCopyResource, KeptDataResource } from '../api/data/kept-copy.ts';
import type { AddonId, AppId, PeerId } from '../ids.ts';
import type { Addon } from '../ledger/addons/addon-types.ts';
import type { Engine } from '../ledger/volumes/roles-types.ts';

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

/** The folders in `volumes/.kept` of all hosts. Works on any peer. */
export interface KeptData {
  list(): Promise<KeptDataResource>;
  /** Replaces the contents of `into` with what the copy has of `from`. Never changes the copy. */
  load(copy: KeptCopyResource, from: Addon, into: Addon, signal: AbortSignal): Promise<void>;
  destroy(copy: KeptCopyResource): Promise<void>;
}
