import { peersWithRoom } from '../../agent/dynos/one-offs/choose-peer.ts';
import { PlatformError } from '../../src/errors.ts';
import type { JobId, PeerId } from '../../src/ids.ts';
import type { PeerStatus } from '../../src/interfaces/local-peer.ts';
import type { Job } from '../../src/ledger/jobs/job-types.ts';
import { restoreJobs, WAKE_MS } from '../../src/dynos/jobs/jobs-state.ts';
import type { JobRecord, JobsEffect, JobsEvent, JobsState } from '../../src/dynos/jobs/jobs-state.ts';
import type { JobRun } from '../../src/dynos/jobs/run-types.ts';
import { stepJobs } from '../../src/dynos/jobs/step-jobs.ts';
import { withoutPromises } from '../../src/dynos/jobs/sync-jobs.ts';
import { jobsIn } from '../../src/ledger/jobs/jobs-of.ts';
import { jobsWorldOf } from '../../src/peer/jobs-world.ts';
import type { SimPeer } from './sim-peer.ts';
import type { Sim } from './sim.ts';

type Records = ReadonlyMap<JobId, Partial<JobRecord>>;

/** Runs the real scheduler beside each simulated peer. Throws if a tick of an at-most-once job starts twice. */
export class SimJobs {
  readonly starts: { readonly job: JobId; readonly tick: number; readonly peer: SimPeer }[] = [];
  delayMsMax = 20;
  /** The chance that a message is lost, and also that it is late. */
  loss = 0;
  /** Two peers whose messages to each other are lost, although the failure detector finds both alive. */
  deaf: readonly PeerId[] = [];
  /** How long effects wait for a write to the disk. */
  diskMs = 0;
  /** The peer whose writes fail. */
  full: SimPeer | null = null;
  readonly #sim: Sim;
  readonly #storedAt = new Map<SimPeer, number>();
  readonly #states = new Map<string, JobsState>();

  /** @param spreadMs how far apart the peers' timers are. Agents that start together wake together. */
  constructor(sim: Sim, spreadMs = WAKE_MS) {
    this.#sim = sim;
    for (const peer of sim.peers) sim.clock.after(sim.random.between(0, spreadMs), () => this.#wake(peer));
  }

  runsAt(peer: SimPeer, job: JobId): readonly JobRun[] {
    return this.#stateOf(peer).jobs.get(job)?.runs ?? [];
  }

  #stateOf(peer: SimPeer): JobsState {
    return this.#states.get(`${peer.name} ${peer.run}`) ?? restoreJobs(storedAt(peer));
  }

  #wake(peer: SimPeer): void {
    if (this.#sim.clock.now >= peer.stalledUntil) this.#dispatch(peer, { tag: 'wake' });
    this.#sim.clock.after(WAKE_MS, () => this.#wake(peer));
  }

  #dispatch(peer: SimPeer, event: JobsEvent): void {
    const { clock } = this.#sim;
    if (!peer.isRunning()) return;
    if (clock.now < peer.stalledUntil) return clock.after(100, () => this.#dispatch(peer, event));
    const world = jobsWorldOf(peer.state, peer.now(), (job, among) => this.#runners(job, among));
    const { state, effects } = stepJobs(this.#stateOf(peer), event, world);
    this.#states.set(`${peer.name} ${peer.run}`, state);
    const performAll = (): void => effects.forEach((effect) => this.#perform(peer, effect));
    if (effects.some(({ tag }) => tag === 'persist')) this.#storedAt.set(peer, clock.now + this.diskMs);
    const waitMs = (this.#storedAt.get(peer) ?? 0) - clock.now;
    if (waitMs > 0) clock.after(waitMs, performAll);
    else performAll();
  }

  #runners({ size }: Job, among: readonly PeerStatus[]): readonly PeerId[] | string {
    try {
      return peersWithRoom(among, { slug: null, size, volumes: [] }).filter((id) => id !== this.full?.peer);
    } catch (error) {
      if (error instanceof PlatformError) return error.message;
      throw error;
    }
  }

  /** A runtime that is away reports no exit. */
  #end(peer: SimPeer, run: string): void {
    if (peer.isRunning() && peer.state.runtimeDown !== null)
      this.#sim.clock.after(500, () => this.#end(peer, run));
    else this.#dispatch(peer, { tag: 'ended', run, status: 0, reason: null });
  }

  #perform(peer: SimPeer, effect: JobsEffect): void {
    const { clock, random, network, peers } = this.#sim;
    if (effect.tag === 'persist') {
      if (peer === this.full) return;
      const stored = storedAt(peer);
      peer.disk.records.set(
        'jobs',
        new Map(stored).set(effect.job, { ...stored.get(effect.job), ...effect.changes }),
      );
    } else if (effect.tag === 'send') {
      peer.sends += 1;
      const to = peers.find((each) => each.peer === effect.to);
      if (to === undefined || !network.carries(peer.peer, to.peer) || random.chance(this.loss)) return;
      if (this.deaf.includes(peer.peer) && this.deaf.includes(to.peer)) return;
      const message =
        peer === this.full ? withoutPromises(effect.message, jobsIn(peer.state.fold.view)) : effect.message;
      const event = { tag: 'message', from: peer.peer, message } as const;
      clock.after(random.between(1, random.chance(this.loss) ? 8_000 : this.delayMsMax), () =>
        this.#dispatch(to, event),
      );
    } else if (effect.tag === 'start') {
      const { job, run } = effect;
      if (job.isAtMostOnce && this.starts.some((each) => each.job === job.id && each.tick === run.tick))
        throw new Error(`Tick ${run.tick} of an at-most-once job started again on ${peer.name}`);
      this.starts.push({ job: job.id, tick: run.tick, peer });
      clock.after(2_000, () => this.#end(peer, run.id));
    }
  }
}

function storedAt(peer: SimPeer): Records {
  return (peer.disk.records.get('jobs') ?? new Map()) as Records;
}
