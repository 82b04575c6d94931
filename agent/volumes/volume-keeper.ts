import type { Logger } from 'pino';
import { allVolumes } from '../../src/backups/obstacles.ts';
import type { VolumeId } from '../../src/ids.ts';
import type { View } from '../../src/ledger/view.ts';
import type { LocalPeer } from '../../src/interfaces/local-peer.ts';
import {
  planVolumes,
  volumesAtRisk,
  type HeldCopy,
  type VolumeStep,
} from '../../src/volumes/plan-volumes.ts';
import type { Tasks } from '../lib/waiting/tasks.ts';
import { every } from '../lib/waiting/timers.ts';
import type { VolumeFolders } from './volume-folders.ts';
import type { MirrorEngine } from '../../src/interfaces/mirrors.ts';
import type { Setbacks } from '../../src/interfaces/setbacks.ts';

/** Retry interval for failed steps. */
const AGAIN_MS = 15_000;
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
  readonly tasks: Tasks;
  readonly setbacks: Setbacks;
  readonly log: Logger;
};

/** Reconciles the volume copies on this peer's disk with the ledger, in both directions. */
export class VolumeKeeper {
  readonly #parts: VolumeKeeperParts;
  #seen: View | null = null;
  #isWorking = false;

  constructor(parts: VolumeKeeperParts) {
    this.#parts = parts;
  }

  repeat(signal: AbortSignal): void {
    every(AGAIN_MS, signal, () => this.look());
    const { tasks, folders, localPeer } = this.#parts;
    // The restore of a large cluster stages copies for days, in a cluster without apps.
    const isAwaited = (copy: string): boolean =>
      localPeer.view().names.size === 0 ||
      allVolumes(localPeer.view()).some(({ volume }) => volume.place.copy === copy);
    const sweep = (): void =>
      tasks.run('sweep volumes', () =>
        folders.sweep(
          performance.now(),
          volumesAtRisk(localPeer.view(), localPeer.peers(), localPeer.trashTime()),
          isAwaited,
        ),
      );
    sweep();
    every(SWEEP_EVERY_MS, signal, sweep);
  }

  /** Called after each change of state. */
  follow(): void {
    if (this.#parts.localPeer.view() !== this.#seen) this.look();
  }

  /** Plans the outstanding steps and runs them in order. */
  look(): void {
    if (this.#isWorking) return;
    const { tasks } = this.#parts;
    const steps = this.#plan();
    if (steps.length === 0) return;
    this.#isWorking = true;
    tasks.run('reconcile volumes', async () => {
      try {
        for (const step of steps) await this.#attempt(step);
      } finally {
        this.#isWorking = false;
      }
      // These steps, or ops that arrived meanwhile, may require further steps.
      this.follow();
    });
  }

  #plan(): readonly VolumeStep[] {
    const { localPeer, folders, busy } = this.#parts;
    this.#seen = localPeer.view();
    return planVolumes(
      this.#seen,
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

  async #attempt(step: VolumeStep): Promise<void> {
    const { log, busy, setbacks } = this.#parts;
    const { volume } = step;
    if (busy.has(volume)) return;
    const work = { kind: 'volume', key: `volume/${volume}/maintain` } as const;
    try {
      // A power cut could otherwise undo the op, and leave a live volume in the trash.
      if (step.tag === 'discard' || step.tag === 'erase') await this.#parts.stored();
      await this.perform(step);
      // These change only the disk, so no new view would lead to the next step.
      if (step.tag === 'retrieve' || step.tag === 'discard') this.#seen = null;
      log.info({ volume, step: step.tag }, 'volume reconciled');
      setbacks.succeeded(work);
    } catch (err) {
      log.warn({ volume, step: step.tag, err }, 'failed to reconcile volume');
      setbacks.failed(work, err);
    }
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
