import { isOldPrimaryFenced, NOWHERE } from '../../../../../src/data/databases/redis/replication-info.ts';
import { positionOf } from '../../../../../src/data/databases/redis/stamps.ts';
import type { ReplicaDyno } from '../../../../../src/interfaces/replicas.ts';
import type { Observation, Order } from '../../../../../src/data/roles/replica-types.ts';
import type { RedisAdmin } from '../redis-server.ts';
import { ClientProbe, PROBLEMS } from './client-probe.ts';
import { FILES_LOST, type FileWatch } from './file-watch.ts';
import { Following } from './following.ts';
import { Leading, type LeadOrder } from './leading.ts';
import type { ReserveWatch } from './reserve-watch.ts';
import { readState, type ServerState } from './server-state.ts';
import { SyncGuard, type FollowOrder } from './sync-guard.ts';
import { applyUsers, followerLogin, lastRole, mendUsers } from './users.ts';

/** More followers than a server ever has, so that it rejects every write. */
const TOO_MANY = '1000';
const HAND_OVER = { waitMs: 500, attemptsMax: 20, lagSecondsMax: 2 };

/** Carries out orders over one connection. All that it remembers can be found again on the next connection. */
export class Session implements Disposable {
  readonly #admin: RedisAdmin;
  readonly #dyno: ReplicaDyno;
  readonly #probe: ClientProbe;
  readonly #files: FileWatch;
  readonly #reserve: ReserveWatch;
  #leaving: { readonly name: string; readonly guard: SyncGuard } | null = null;
  #leading: Leading | null = null;
  #following: Following | null = null;
  #handOvers = 0;

  /** @param admin has selected the database of Kith's records */
  constructor(admin: RedisAdmin, dyno: ReplicaDyno, files: FileWatch, reserve: ReserveWatch) {
    this.#reserve = reserve;
    this.#files = files;
    this.#admin = admin;
    this.#dyno = dyno;
    this.#probe = new ClientProbe(dyno);
  }

  async step(order: Order | null): Promise<Observation> {
    const state = await readState(this.#admin);
    this.#files.step(this.#admin, state);
    const { areLost } = this.#files;
    const fault = areLost ? 'disk' : this.#probe.step(state);
    const seen = await this.#obey(order, state);
    if (fault === null) return seen;
    // The clients and the data would follow a switch, so it helps with neither of the other faults.
    const cannotWrite = seen.tag === 'leading' && (fault === 'disk' || fault === 'refuses');
    return {
      ...seen,
      ...(cannotWrite && { cannotWrite }),
      fault,
      problem: areLost ? FILES_LOST : PROBLEMS[fault],
    };
  }

  [Symbol.dispose](): void {
    this.#probe[Symbol.dispose]();
    this.#leaving?.guard[Symbol.dispose]();
    this.#following?.[Symbol.dispose]();
  }

  async #obey(order: Order | null, state: ServerState): Promise<Observation> {
    if (order === null) return observe(state);
    if (order.tag === 'lead') return this.#lead(order, state);
    this.#leading = null;
    if (state.role === 'primary' && !(await this.#handOver(state))) return { tag: 'unknown' };
    if (order.tag === 'follow' && this.#files.areLost) return this.#leave(order, await this.#idle(state));
    // Redis cannot refuse a full sync, so a copy that is sure to need one does not connect.
    if (order.tag === 'idle' || state.cannotWrite || (!order.mayRebuild && !state.canResume))
      return observe(await this.#idle(state));
    this.#reserve.step();
    const { problem } = this.#reserve;
    // A full sync that was broken off would free its space, and so begin again and again.
    if (problem !== null && order.mayUseReserve !== true && !state.isCopying)
      return { ...observe(await this.#idle(state)), problem };
    return this.#follow(order, state.role === 'primary' ? await this.#idle(state) : state);
  }

  async #lead(order: LeadOrder, found: ServerState): Promise<Observation> {
    let state = found;
    this.#handOvers = 0;
    if (state.role !== 'primary') {
      state = await this.#idle(state);
      if (!state.isComplete) return observe(state);
      const role = await lastRole(this.#admin);
      // No primary counts on a copy that led last.
      if (role !== 'led' && order.isTakeover && !isOldPrimaryFenced(state)) return observe(state);
      await (role === 'followed' ? applyUsers(this.#admin) : mendUsers(this.#admin));
    }
    if (this.#leading?.follower !== order.follower) {
      this.#leading = new Leading(this.#admin, this.#dyno.secret, order.follower);
    }
    if (await this.#leading.configure(order, state)) state = await readState(this.#admin);
    return { tag: 'leading', link: await this.#leading.watch(order, state), isFlushed: order.flushes };
  }

  async #follow(order: FollowOrder, state: ServerState): Promise<Observation> {
    const { name } = order;
    const following =
      this.#following?.name === name ? this.#following : new Following(this.#admin, this.#dyno, name);
    const isNew = following !== this.#following;
    if (isNew) this.#following?.[Symbol.dispose]();
    this.#following = following;
    await following.step(order, state);
    const seen = observe(isNew ? await readState(this.#admin) : state);
    return following.problem === null ? seen : { ...seen, problem: following.problem };
  }

  /** Only a new dyno gets a new folder. The data in memory may go once the primary has shown that it has all of it. */
  async #leave({ name, mayRebuild }: FollowOrder, state: ServerState): Promise<Observation> {
    if (this.#leaving?.name !== name) {
      this.#leaving?.guard[Symbol.dispose]();
      this.#leaving = { name, guard: new SyncGuard(this.#dyno, followerLogin(name, this.#dyno.secret)) };
    }
    if (mayRebuild && (await this.#leaving.guard.consents({ tag: 'follow', name, mayRebuild: false }, state)))
      await this.#admin.send('SHUTDOWN', 'NOSAVE', 'FORCE');
    return observe(state);
  }

  async #idle(state: ServerState): Promise<ServerState> {
    this.#following?.[Symbol.dispose]();
    this.#following = null;
    if (state.role === 'idle') return state;
    await this.#admin.send('REPLICAOF', ...NOWHERE);
    return readState(this.#admin);
  }

  /** Stops writes. Returns false while a follower that still listens lacks some of them. */
  async #handOver({ follower }: ServerState): Promise<boolean> {
    const admin = this.#admin;
    await Promise.all([
      admin.send('CONFIG', 'SET', 'min-replicas-to-write', TOO_MANY),
      admin.send('CLIENT', 'KILL', 'TYPE', 'normal'),
      admin.send('CLIENT', 'KILL', 'TYPE', 'pubsub'),
    ]);
    this.#handOvers += 1;
    if (follower === null || follower.lagSeconds > HAND_OVER.lagSecondsMax) return true;
    // WAIT covers only what this connection added to the stream, and a message is still allowed.
    await admin.send('PUBLISH', 'kith:idle', '');
    const confirmed = await admin.send('WAIT', '1', String(HAND_OVER.waitMs));
    return confirmed !== 0 || this.#handOvers >= HAND_OVER.attemptsMax;
  }
}

function observe({ role, isComplete, isStreaming, stamp, canResume }: ServerState): Observation {
  if (role === 'primary') return { tag: 'leading', link: null, isFlushed: false };
  if (!isComplete) return { tag: 'empty' };
  const position = positionOf(stamp.number, canResume);
  return role === 'idle' ? { tag: 'idle', position } : { tag: 'following', position, isStreaming };
}
