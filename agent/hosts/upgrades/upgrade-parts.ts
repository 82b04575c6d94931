import type { Logger } from 'pino';
import type { PeerId } from '../../../src/ids.ts';
import type { Blobs } from '../../../src/interfaces/blobs.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import type { Mesh } from '../../../src/interfaces/mesh.ts';
import type { RouterHandle } from '../../../src/interfaces/router.ts';
import type { Chores } from '../../lib/chores/chores.ts';

export type UpgradeParts = {
  readonly config: { readonly dir: string; readonly takesUpgrades: boolean; readonly upgradeWaitMs: number };
  readonly localPeer: LocalPeer;
  readonly mesh: Pick<Mesh, 'open' | 'nameOf' | 'serve'>;
  readonly blobs: Blobs;
  readonly router: Pick<RouterHandle, 'hasFailedReplacement'>;
  readonly holders: (blob: string) => readonly PeerId[];
  readonly others: () => readonly PeerId[];
  readonly startOver: (how: 'switch') => void;
  readonly closing: AbortSignal;
  readonly log: Logger;
  readonly chores: Chores;
};
