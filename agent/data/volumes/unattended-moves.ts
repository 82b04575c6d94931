import type { Logger } from 'pino';
import { clientsOf, watchedServers, type ServerApps } from '../../../src/api/servers/watched-servers.ts';
import { remembered } from '../../../src/lib/collections/remembered.ts';
import { PlatformError } from '../../../src/errors.ts';
import type { PeerId, VolumeId } from '../../../src/ids.ts';
import type { Backups } from '../../../src/interfaces/backups.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import type { Command } from '../../../src/ledger/command.ts';
import type { OwnedVolume } from '../../../src/ledger/volumes/tied-volumes.ts';
import { writerOf } from '../../../src/ledger/volumes/holders.ts';
import { mirroredIn } from '../../../src/data/live-copies/plan-feeds.ts';
import { drainMoves } from '../../../src/peer/mirror-moves.ts';
import type { PeerState } from '../../../src/peer/state.ts';
import { movedTogether } from '../../../src/data/volumes/move-rules.ts';
import {
  failureRecord,
  hasHomeWork,
  mayReturn,
  planReturns,
  type HomeWatch,
} from '../../../src/data/volumes/plan-returns.ts';
import { interruptedApps, type HomeSight } from '../../../src/data/volumes/why-away.ts';
import { BY_KITH } from '../../lib/by-kith.ts';
import { UNTIL_STUCK } from '../../lib/chores/chore-types.ts';
import type { Chores } from '../../lib/chores/chores.ts';
import type { AgentVolumes } from './volumes.ts';

/** A failed move may have stopped the dynos for nothing. */
const AGAIN = { firstMs: 3_000, maxMs: 10 * 60_000 };
const LOOK_MS = 2_000;
/** How soon a return looks again for the end of a backup. That asks all peers. */
const DEFER_MS = 20_000;

const drainMovesIn = remembered(drainMoves);

type Move = OwnedVolume & { readonly to: PeerId };

type Parts = {
  readonly state: () => PeerState;
  readonly localPeer: Pick<LocalPeer, 'self' | 'view' | 'peers' | 'command' | 'when'>;
  readonly volumes: Pick<AgentVolumes, 'moveOwn' | 'isBusy'>;
  readonly backups: Pick<Backups, 'running'>;
  readonly addons: ServerApps;
  readonly stopping: AbortSignal;
  readonly chores: Chores;
  readonly log: Logger;
};

/** Makes the moves that no user asks for: off this peer while it drains, and back to each volume's home. */
export class UnattendedMoves {
  readonly #parts: Parts;
  /** The moves under way. These promises never reject. */
  readonly #moving = new Map<VolumeId, Promise<unknown>>();
  #watch: HomeWatch = new Map();
  #returns: readonly Move[] = [];

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  start(): void {
    const { chores, state, localPeer, stopping } = this.#parts;
    const drains = chores.keepEach({
      name: 'move volumes off this host',
      watch: () => [localPeer.view().apps, state().draining, state().stopping],
      due: () => this.#onePerGroup(this.#toDrain()),
      workOf: ({ volume }) => ({ kind: 'volume', key: `volume/${volume.id}/move` }),
      // A shutdown is the last chance to move.
      inputsOf: () => [stopping.aborted],
      run: (owned, signal) => this.#drain(owned, signal),
      cancels: true,
      untilNotDue: true,
      retry: AGAIN,
      withinMs: UNTIL_STUCK,
    });
    stopping.addEventListener('abort', drains.wake);
    const returns = chores.keepEach({
      name: 'move volumes home',
      due: () => (stopping.aborted ? [] : this.#onePerGroup(this.#returns)),
      workOf: ({ app, volume }) => `move the volume "${volume.name}" of "${app.name}" home`,
      run: (move) => this.#alone(move, () => this.#return(move)),
      everyMs: DEFER_MS,
      withinMs: UNTIL_STUCK,
    });
    chores.keep({
      name: 'record the homes of volumes',
      watch: () => [localPeer.view()],
      isDue: () => !stopping.aborted,
      run: async () => {
        const now = { mono: performance.now(), wall: Date.now() };
        const { watch, records, moves } = planReturns(this.#watch, this.#sight(), localPeer.self, now);
        [this.#watch, this.#returns] = [watch, moves];
        returns.wake();
        await Promise.all(records.map((record) => this.#record(record)));
      },
      everyMs: () => (hasHomeWork(localPeer.view(), localPeer.self) ? LOOK_MS : Infinity),
      withinMs: UNTIL_STUCK,
    });
  }

  /** Includes volumes that cannot move right now, so that a failed move keeps its back-off. */
  #toDrain(): readonly OwnedVolume[] {
    const { draining, stopping, self, fold } = this.#parts.state();
    if (!draining || stopping) return [];
    return mirroredIn(fold.view.apps).filter(({ volume }) => writerOf(volume) === self);
  }

  #groupOf(owned: OwnedVolume): readonly VolumeId[] {
    return movedTogether(this.#parts.localPeer.view(), owned).map(({ volume }) => volume.id);
  }

  #onePerGroup<T extends OwnedVolume>(all: readonly T[]): Iterable<T> {
    return new Map(all.map((owned) => [this.#groupOf(owned).toSorted().join(), owned])).values();
  }

  /** A drain can begin during a return, and the other way round. */
  #alone(owned: OwnedVolume, work: () => Promise<void>): Promise<void> {
    const { id } = owned.volume;
    const done = Promise.all(this.#groupOf(owned).flatMap((each) => this.#moving.get(each) ?? [])).then(work);
    const ended: Promise<unknown> = Promise.allSettled([done]).then(
      () => this.#moving.get(id) === ended && this.#moving.delete(id),
    );
    this.#moving.set(id, ended);
    return done;
  }

  /** The signal ends only the wait for a target. */
  #drain(owned: OwnedVolume, signal: AbortSignal): Promise<void> {
    const { volumes, localPeer, state } = this.#parts;
    const find = (): Move | undefined =>
      drainMovesIn(state()).find((move) => this.#groupOf(move).includes(owned.volume.id));
    return this.#alone(owned, async () => {
      await localPeer.when(() => find() !== undefined, { withinMs: Infinity, signal });
      const move = signal.aborted ? undefined : find();
      if (move !== undefined) await volumes.moveOwn({ app: move.app.id, volume: move.volume.id }, move.to);
    });
  }

  /** A failure alarms nobody, because the app runs on where it is. */
  async #return(move: Move): Promise<void> {
    const { volumes, stopping, log } = this.#parts;
    const {
      app,
      volume: { id: volume },
      to,
    } = move;
    const deferred = new PlatformError('conflict', `Cannot move volume "${move.volume.name}" home now`);
    const mustBeDue = async (): Promise<void> => {
      if (!(await this.#isDue(move))) throw deferred;
    };
    const tied = this.#groupOf(move);
    try {
      await mustBeDue();
      if (tied.some((id) => volumes.isBusy(id))) return;
      await volumes.moveOwn({ app: app.id, volume }, to, mustBeDue);
      log.info({ volume, peer: to }, 'volume returned to its home');
    } catch (err) {
      if (stopping.aborted || err === deferred) return;
      log.warn({ volume, peer: to, err }, 'failed to move a volume to its home');
      this.#watch = new Map([...this.#watch].filter(([id]) => !tied.includes(id)));
      await this.#record(failureRecord(move, to, Date.now()));
    }
  }

  async #isDue(move: Move): Promise<boolean> {
    const { localPeer, backups } = this.#parts;
    const running = await backups.running();
    const sight = this.#sight();
    const app = sight.view.apps.get(move.app.id);
    const volume = app?.volumes.get(move.volume.id);
    if (app === undefined || volume === undefined) return false;
    const apps = interruptedApps(sight, { app, volume }).map(({ id }) => id);
    const isBackedUp = running
      .flatMap(({ schedule }) => sight.view.backups.schedules.get(schedule)?.subject ?? [])
      .some((subject) => subject.type !== 'cluster' && apps.includes(subject.app));
    return !isBackedUp && mayReturn(sight, { app, volume }, localPeer.self, move.to);
  }

  async #record(command: Command): Promise<void> {
    const { localPeer, log } = this.#parts;
    await localPeer
      .command(command, BY_KITH)
      .catch((err: unknown) => log.debug({ err }, 'failed to record a home'));
  }

  #sight(): HomeSight {
    const { localPeer, addons } = this.#parts;
    const [view, peers] = [localPeer.view(), localPeer.peers()];
    return {
      view,
      peers,
      clientsOf: (server) => clientsOf(view, watchedServers(view, peers, addons), server),
    };
  }
}
