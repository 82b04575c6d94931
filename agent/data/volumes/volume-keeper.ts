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
import { UNTIL_STUCK, type KeptChore } from '../../lib/chores/chore-types.ts';
import type { Chores } from '../../lib/chores/chores.ts';
import type { VolumeFolders } from './volume-folders.ts';
import type { MirrorEngine } from '../../../src/interfaces/mirrors.ts';

const AGAIN = { firstMs: 1_000, maxMs: 15_000 };
const SWEEP_EVERY_MS = 3_600_000;
/** The author of commands that the agent issues itself. */
const SELF = { user: 'kith', request: null } as const;

export type VolumeKeeperParts = {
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

/** Reconciles the volume copies on this peer's disk with the ledger, in both directions. */
export class VolumeKeeper {
  readonly #parts: VolumeKeeperParts;
  #steps: KeptChore | undefined;

  constructor(parts: VolumeKeeperParts) {
    this.#parts = parts;
  }

  start(): void {
    const { chores, localPeer } = this.#parts;
    this.#steps = chores.keepEach({
      name: 'reconcile volumes',
      watch: () => [localPeer.view()],
      due: () => Map.groupBy(this.#plan(), ({ volume }) => volume),
      workOf: ([volume]) => ({ kind: 'volume', key: `volume/${volume}/maintain` }),
      inputsOf: ([, steps]) => [localPeer.view(), JSON.stringify(steps)],
      run: ([, steps]) => this.#attempt(steps),
      atOnce: 1,
      untilNotDue: true,
      retry: AGAIN,
      withinMs: UNTIL_STUCK,
    });
    chores.keep({
      name: 'delete expired copies of volumes',
      run: () => this.#sweep(),
      everyMs: SWEEP_EVERY_MS,
      withinMs: UNTIL_STUCK,
    });
  }

  /** Called when a volume is no longer busy. */
  look(): void {
    this.#steps?.wake();
  }

  async #sweep(): Promise<void> {
    const { folders, localPeer } = this.#parts;
    // The restore of a large cluster stages copies for days, in a cluster without apps.
    const isAwaited = (copy: string): boolean =>
      localPeer.view().names.size === 0 ||
      allVolumes(localPeer.view()).some(({ volume }) => volume.place.copy === copy);
    const atRisk = volumesAtRisk(localPeer.view(), localPeer.peers(), localPeer.trashTime());
    await folders.sweep(performance.now(), atRisk, isAwaited);
  }

  #plan(): readonly VolumeStep[] {
    const { localPeer, folders, busy } = this.#parts;
    return planVolumes(
      localPeer.view(),
      localPeer.self,
      [...folders.held(), ...this.#mirrors()],
      busy,
      folders.trashed(),
    );
  }

  #mirrors(): readonly HeldCopy[] {
    return this.#parts.mirrorEngine
      .held()
      .flatMap(({ volume, copy, instant }) => (instant === null ? [] : { volume, copy, state: 'arrived' }));
  }

  /** A failed step does not hold up the volume's other steps. */
  async #attempt(steps: readonly VolumeStep[]): Promise<void> {
    const { log, busy } = this.#parts;
    const errors: unknown[] = [];
    for (const step of steps) {
      if (busy.has(step.volume)) break;
      try {
        // A power cut could otherwise undo the op, and leave a live volume in the trash.
        if (step.tag === 'discard' || step.tag === 'erase') await this.#parts.stored();
        await this.perform(step);
        log.info({ volume: step.volume, step: step.tag }, 'volume reconciled');
      } catch (error) {
        errors.push(error);
      }
    }
    if (errors.length > 0) throw errors[0];
  }

  async perform(step: VolumeStep): Promise<void> {
    const { localPeer, folders, mirrorEngine } = this.#parts;
    const { self } = localPeer;
    switch (step.tag) {
      case 'take': {
        const { app, volume, copy, isNew } = step;
        if (this.#mirrors().some((mirror) => mirror.copy === copy))
          await folders.exchange(volume, copy, (path) => mirrorEngine.take(volume, path));
        else await folders.take(volume, copy, isNew);
        await localPeer.command({ type: 'volume.ready', app, volume, by: self, copy }, SELF);
        break;
      }
      case 'adopt': {
        const { volume, source, copy } = step;
        await folders.exchange(volume, source, (path) => mirrorEngine.adopt({ volume, source, copy }, path));
        break;
      }
      case 'return': {
        const { app, volume } = step;
        await localPeer.command({ type: 'volume.return', app, volume, by: self }, SELF);
        break;
      }
      case 'release': {
        const { app, volume } = step;
        await localPeer.command({ type: 'volume.hold', app, volume, by: self, why: null }, SELF);
        break;
      }
      case 'retrieve':
        await folders.retrieve(step.volume, step.copy);
        break;
      case 'erase':
        await folders.erase(step.volume);
        break;
      case 'discard':
        if (step.isOverruled === true) await folders.setAside(step.volume, step.copy);
        else if (step.wasFollower === true) await folders.discardFollower(step.volume, step.copy);
        else await folders.discard(step.volume, step.copy);
        break;
    }
  }
}
