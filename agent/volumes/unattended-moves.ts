import type { Logger } from 'pino';
import { clientsOf, watchedServers, type ServerApps } from '../../src/api/servers/watched-servers.ts';
import { backOffMs } from '../../src/back-off.ts';
import { PlatformError } from '../../src/errors.ts';
import type { PeerId, VolumeId } from '../../src/ids.ts';
import type { Backups } from '../../src/interfaces/backups.ts';
import type { LocalPeer } from '../../src/interfaces/local-peer.ts';
import type { Setbacks } from '../../src/interfaces/setbacks.ts';
import type { Command } from '../../src/ledger/command.ts';
import type { OwnedVolume } from '../../src/ledger/volumes/tied-volumes.ts';
import { drainMoves } from '../../src/peer/mirror-moves.ts';
import type { PeerState } from '../../src/peer/state.ts';
import { movedTogether } from '../../src/volumes/move-rules.ts';
import { failureRecord, mayReturn, planReturns, type HomeWatch } from '../../src/volumes/plan-returns.ts';
import { interruptedApps, type HomeSight } from '../../src/volumes/why-away.ts';
import { pause } from '../lib/waiting/pause.ts';
import type { Tasks } from '../lib/waiting/tasks.ts';
import { every } from '../lib/waiting/timers.ts';
import type { AgentVolumes } from './volumes.ts';

/** A failed move may have stopped the dynos for nothing. */
const AGAIN = { firstMs: 3_000, maxMs: 10 * 60_000 };
const LOOK_MS = 2_000;
/** How soon a return looks again for the end of a backup. That asks all peers. */
const DEFER_MS = 20_000;
/** The author of commands that the agent issues itself. */
const SELF = { user: 'kith', request: null } as const;

type Move = OwnedVolume & { readonly to: PeerId };

type Parts = {
  readonly state: () => PeerState;
  readonly localPeer: Pick<LocalPeer, 'self' | 'view' | 'peers' | 'command'>;
  readonly volumes: Pick<AgentVolumes, 'moveOwn' | 'isBusy'>;
  readonly backups: Pick<Backups, 'running'>;
  readonly addons: ServerApps;
  readonly closing: AbortSignal;
  readonly stopping: AbortSignal;
  readonly tasks: Tasks;
  readonly setbacks: Setbacks;
  readonly log: Logger;
};

/** Makes the moves that no user asks for: off this peer while it drains, and back to each volume's home. */
export class UnattendedMoves {
  readonly #parts: Parts;
  readonly #busy = new Set<VolumeId>();
  readonly #failedDrains = new Map<VolumeId, number>();
  #watch: HomeWatch = new Map();
  #apps: unknown = null;
  #isRecording = false;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  repeat(signal: AbortSignal): void {
    every(LOOK_MS, signal, () => this.#look());
  }

  /** Called after each change of state. */
  follow(): void {
    const { state, closing } = this.#parts;
    if (closing.aborted) return;
    if (state().fold.view.apps !== this.#apps) this.#look();
    for (const move of drainMoves(state())) this.#start(move, () => this.#drain(move));
  }

  #look(): void {
    const { state, localPeer, stopping, tasks } = this.#parts;
    const now = { mono: performance.now(), wall: Date.now() };
    const { watch, records, moves } = planReturns(this.#watch, this.#sight(), localPeer.self, now);
    this.#watch = watch;
    this.#apps = state().fold.view.apps;
    if (stopping.aborted) return;
    for (const move of moves) this.#start(move, () => this.#return(move));
    if (records.length === 0 || this.#isRecording) return;
    this.#isRecording = true;
    tasks.run('record the homes of volumes', async () => {
      await Promise.all(records.map((record) => this.#record(record)));
      this.#isRecording = false;
    });
  }

  /** @param attempt resolves with the ms for which the volume then rests */
  #start(move: Move, attempt: () => Promise<number>): void {
    const { localPeer, tasks, closing, stopping } = this.#parts;
    if (movedTogether(localPeer.view(), move).some(({ volume }) => this.#busy.has(volume.id))) return;
    this.#busy.add(move.volume.id);
    tasks.run('move a volume', async () => {
      const restMs = await attempt();
      // A shutdown is the last chance to move.
      if (restMs > 0) await pause(restMs, stopping.aborted ? closing : AbortSignal.any([closing, stopping]));
      this.#busy.delete(move.volume.id);
      this.follow();
    });
  }

  async #drain({ app, volume: { id: volume }, to }: Move): Promise<number> {
    const { volumes, setbacks, log } = this.#parts;
    const work = { kind: 'volume', key: `volume/${volume}/move` } as const;
    try {
      await volumes.moveOwn({ app: app.id, volume }, to);
      this.#failedDrains.delete(volume);
      setbacks.succeeded(work);
      return 0;
    } catch (err) {
      const count = (this.#failedDrains.get(volume) ?? 0) + 1;
      this.#failedDrains.set(volume, count);
      log.warn({ volume, peer: to, err }, 'failed to move a volume to its mirror');
      setbacks.failed(work, err);
      return backOffMs(AGAIN, count, Math.random());
    }
  }

  /** A failure alarms nobody, because the app runs on where it is. */
  async #return(move: Move): Promise<number> {
    const { localPeer, volumes, stopping, log } = this.#parts;
    const {
      app,
      volume: { id: volume },
      to,
    } = move;
    const deferred = new PlatformError('conflict', `Cannot move volume "${move.volume.name}" home now`);
    const mustBeDue = async (): Promise<void> => {
      if (!(await this.#isDue(move))) throw deferred;
    };
    const tied = movedTogether(localPeer.view(), move).map((each) => each.volume.id);
    try {
      await mustBeDue();
      if (tied.some((id) => volumes.isBusy(id))) return DEFER_MS;
      await volumes.moveOwn({ app: app.id, volume }, to, mustBeDue);
      log.info({ volume, peer: to }, 'volume returned to its home');
    } catch (err) {
      if (stopping.aborted) return 0;
      if (err === deferred) return DEFER_MS;
      log.warn({ volume, peer: to, err }, 'failed to move a volume to its home');
      this.#watch = new Map([...this.#watch].filter(([id]) => !tied.includes(id)));
      await this.#record(failureRecord(move, to, Date.now()));
    }
    return 0;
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
      .command(command, SELF)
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
