import type { BlobId, DynoId, PeerId } from '../../../src/ids.ts';
import type { Addons } from '../../../src/interfaces/addons.ts';
import type { Blobs } from '../../../src/interfaces/blobs.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import type { Logs } from '../../../src/interfaces/logs.ts';
import type { Releases } from '../../../src/interfaces/releases.ts';
import type { Setbacks } from '../../../src/interfaces/setbacks.ts';
import type { SiteFiles } from '../../../src/interfaces/site-files.ts';
import type { SiteLinks } from '../../../src/interfaces/site-links.ts';
import type { Command } from '../../../src/ledger/command.ts';
import { ORDER_USER } from '../../../src/ledger/ordered-apps/ordered-types.ts';
import type { Chores } from '../../lib/chores/chores.ts';

export type OrderParts = {
  readonly localPeer: Pick<
    LocalPeer,
    'self' | 'view' | 'peers' | 'unplaced' | 'when' | 'command' | 'seal' | 'open'
  >;
  readonly siteLinks: Pick<SiteLinks, 'orderOf'>;
  readonly siteFiles: Pick<SiteFiles, 'fetchSlug'>;
  readonly blobs: Pick<Blobs, 'has' | 'fetch' | 'replicate'>;
  readonly holders: (blob: BlobId) => readonly PeerId[];
  readonly addons: Pick<Addons, 'services' | 'sealVars' | 'count' | 'settingsOf' | 'serverApp'>;
  readonly askFrontPage: (peer: PeerId, dyno: DynoId) => Promise<number | null>;
  readonly releases: Pick<Releases, 'finish'>;
  readonly logs: Pick<Logs, 'append'>;
  readonly setbacks: Setbacks;
  readonly chores: Chores;
  /** The pause before a failed release command runs again. */
  readonly retryMs?: number;
};

/** Stops as soon as the step is outdated or the duty has moved. */
export async function writeAll(
  { localPeer }: OrderParts,
  commands: readonly Command[],
  signal: AbortSignal,
): Promise<void> {
  for (const command of commands) {
    signal.throwIfAborted();
    await localPeer.command(command, { user: ORDER_USER, request: null });
  }
}
