import type { Logger } from 'pino';
import { allVolumes } from '../../../src/data/backups/obstacles.ts';
import type { VolumeId } from '../../../src/ids.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import {
  planVolumes,
  volumesAtRisk,
  type HeldCopy,
  type VolumeStep,
} from '../../../src/data/volumes/plan-volumes.ts';
import { assertNever } from '../../../src/step.ts';
import { BY_KITH } from '../../lib/by-kith.ts';
import { UNTIL_STUCK, type KeptChore } from '../../lib/chores/chore-types.ts';
import type { Chores } from '../../lib/chores/chores.ts';
import type { VolumeFolders } from './volume-folders.ts';
import type { MirrorEngine } from '../../../src/interfaces/mirrors.ts';

const AGAIN = { firstMs: 1_000, maxMs: 15_000 };
const SWEEP_EVERY_MS = 3_600_000;

export type KeeperParts = {
  readonly localPeer: Pick<LocalPeer, 'self' | 'view' | 'peers' | 'command' | 'trashTime'>;
  readonly folders: VolumeFolders;
  readonly mirrorEngine: Pick<MirrorEngine, 'held' | 'take' | 'adopt'>;
  /** Volumes that are being copied here. */
  readonly busy: ReadonlySet<VolumeId>;
  /** Resolves once the ops of the current view are on the disk. */
  readonly stored: () => Promise<void>;
  readonly chores: Chores;
  readonly log: Logger;
};

/** Reconciles the volume copies on this peer's disk with the ledger, in both directions. Wake it when `busy` shrinks. */
export function keepVolumes(parts: KeeperParts): KeptChore {
  const { chores, localPeer } = parts;
  const reconciling = chores.keepEach({
    name: 'reconcile volumes',
    watch: () => [localPeer.view()],
    due: () => Map.groupBy(plan(parts), ({ volume }) => volume),
    workOf: ([volume]) => ({ kind: 'volume', key: `volume/${volume}/maintain` }),
    inputsOf: ([, steps]) => [localPeer.view(), JSON.stringify(steps)],
    run: ([, steps]) => attempt(parts, steps),
    atOnce: 1,
    untilNotDue: true,
    retry: AGAIN,
    withinMs: UNTIL_STUCK,
  });
  chores.keep({
    name: 'delete expired copies of volumes',
    run: () => sweep(parts),
    everyMs: SWEEP_EVERY_MS,
    withinMs: UNTIL_STUCK,
  });
  return reconciling;
}

async function sweep({ folders, localPeer }: KeeperParts): Promise<void> {
  // The restore of a large cluster stages copies for days, in a cluster without apps.
  const isAwaited = (name: string): boolean =>
    localPeer.view().names.size === 0 ||
    allVolumes(localPeer.view()).some(({ volume }) =>
      volume.awaited === undefined ? name.endsWith(volume.place.copy) : name.startsWith(volume.id),
    );
  const atRisk = volumesAtRisk(localPeer.view(), localPeer.peers(), localPeer.trashTime());
  await folders.sweep(performance.now(), atRisk, isAwaited);
}

function plan(parts: KeeperParts): readonly VolumeStep[] {
  const { localPeer, folders, busy } = parts;
  const held = [...folders.held(), ...completeMirrors(parts)];
  return planVolumes(localPeer.view(), localPeer.self, held, busy, folders.trashed());
}

function completeMirrors({ mirrorEngine }: KeeperParts): readonly HeldCopy[] {
  return mirrorEngine
    .held()
    .flatMap(({ volume, copy, instant }) => (instant === null ? [] : { volume, copy, state: 'arrived' }));
}

/** A failed step does not hold up the volume's other steps. */
async function attempt(parts: KeeperParts, steps: readonly VolumeStep[]): Promise<void> {
  const { log, busy } = parts;
  const errors: unknown[] = [];
  for (const step of steps) {
    if (busy.has(step.volume)) break;
    try {
      // A power cut could otherwise undo the op, and leave a live volume in the trash.
      if (['discard', 'erase', 'adopt'].includes(step.tag)) await parts.stored();
      await perform(parts, step);
      log.info({ volume: step.volume, step: step.tag }, 'volume reconciled');
    } catch (error) {
      errors.push(error);
    }
  }
  if (errors.length > 0) throw errors[0];
}

async function perform(parts: KeeperParts, step: VolumeStep): Promise<unknown> {
  const { localPeer, folders, mirrorEngine } = parts;
  const { self } = localPeer;
  const { volume } = step;
  switch (step.tag) {
    case 'take': {
      const { app, copy, isNew } = step;
      if (completeMirrors(parts).some((mirror) => mirror.copy === copy))
        await folders.exchange(volume, copy, (path) => mirrorEngine.take(volume, path));
      else await folders.take(volume, copy, isNew);
      return localPeer.command({ type: 'volume.ready', app, volume, by: self, copy }, BY_KITH);
    }
    case 'adopt': {
      const { source, copy, at } = step;
      return folders.exchange(volume, source, (path) =>
        mirrorEngine.adopt({ volume, source, copy }, path, at),
      );
    }
    case 'return':
      return localPeer.command({ type: 'volume.return', app: step.app, volume, by: self }, BY_KITH);
    case 'release':
      return localPeer.command({ type: 'volume.hold', app: step.app, volume, by: self, why: null }, BY_KITH);
    case 'retrieve':
      return folders.retrieve(volume, step.copy);
    case 'erase':
      return folders.erase(volume);
    case 'discard':
      if (step.isOverruled === true) return folders.setAside(volume, step.copy);
      if (step.wasFollower === true) return folders.discardFollower(volume, step.copy);
      return folders.discard(volume, step.copy);
    default:
      return assertNever(step);
  }
}
