/**
 * The server's script changes roles (`services/postgresql/replication/orders`), so it goes on while the agent is away.
 * This driver hands it the order, watches the server through SQL, and repeats the order when it sees something to repair.
 * It never commits, so it never waits for the follower. While all is well, a step is one query.
 */
import { addAbortSignal } from 'node:stream';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { callsForSwitch } from '../../../../../src/data/databases/postgres-probe.ts';
import {
  hasSettingsOf,
  hasSlotsOf,
  PRIMARY_QUERY,
  STANDBY_QUERY,
} from '../../../../../src/data/databases/postgres-replica.ts';
import type { PrimaryRow, StandbyRow } from '../../../../../src/data/databases/postgres-replica.ts';
import type { ReplicaDriver, ReplicaDyno } from '../../../../../src/interfaces/replicas.ts';
import type { Observation, Order } from '../../../../../src/data/roles/replica-types.ts';
import { Connection } from './connection.ts';
import { Control, orderWords } from './control.ts';
import type { ScriptState } from './control.ts';
import { PrimaryWatch } from './primary-watch.ts';
import { Probe } from './probe.ts';

const QUERY_MS = 3_000;
const REPAIR_EVERY_MS = 2_000;
/** A step waits this long for a new order's effect, which saves a switch the time until the next step. */
const EFFECT_MS = 500;
const EFFECT_EVERY_MS = 20;
const UNKNOWN: Observation = { tag: 'unknown' };

/** @param folder this host's copy of the volume */
export function postgresReplica(dyno: ReplicaDyno, folder: string): ReplicaDriver {
  return new PostgresReplica(dyno, folder);
}

class PostgresReplica implements ReplicaDriver {
  readonly #dyno: ReplicaDyno;
  readonly #control: Control;
  readonly #connection: Connection;
  readonly #primary: PrimaryWatch;
  readonly #probe: Probe;
  /** The order that the script is known to have. */
  #given: string | null = null;
  #repairAt: number = 0;
  /** The script's last state. It is reused while the server answers as expected. */
  #steady: ScriptState | null = null;

  constructor(dyno: ReplicaDyno, folder: string) {
    this.#dyno = dyno;
    this.#control = new Control(dyno);
    this.#connection = new Connection(dyno, QUERY_MS);
    this.#primary = new PrimaryWatch(dyno);
    this.#probe = new Probe(dyno, folder);
  }

  async step(order: Order | null): Promise<Observation> {
    const seen = await this.#obey(order)
      .finally(() => this.#probe.poll())
      .catch((error: unknown) => {
        if (this.#probe.found === null) throw error;
        return UNKNOWN;
      });
    const { found } = this.#probe;
    if (found === null) return seen;
    // Checkpoints only shorten a switch, and would fail here.
    if (seen.tag === 'leading' && callsForSwitch(found))
      return { ...seen, ...found, cannotWrite: true, isFlushed: true };
    return { ...seen, ...found, problem: [found.problem, seen.problem ?? []].flat().join('. ') };
  }

  mayRest(): boolean {
    return this.#steady !== null && !this.#probe.needsSteps;
  }

  async checkFiles(withinMs: number): Promise<boolean> {
    // Older scripts lack the file, and so find nothing.
    const command = `exec bash watch-now ${Math.ceil(withinMs / 1_000)}`;
    const { stdio } = await this.#dyno.exec({ command, env: {}, tty: null });
    return /^damaged$/m.test(await text(addAbortSignal(AbortSignal.timeout(withinMs), stdio)));
  }

  async #obey(order: Order | null): Promise<Observation> {
    const steady = this.#steady;
    this.#steady = null;
    const words = order === null ? null : orderWords(order, this.#dyno);
    const isNew = words !== null && words !== this.#given;
    const state = isNew ? await this.#give(words) : (steady ?? (await this.#control.state()));
    this.#probe.notePhase(state.phase);
    const seen = await this.#observe(order, state);
    this.#probe.noteAnswer();
    return state.problem === '' ? seen : { ...seen, problem: state.problem };
  }

  [Symbol.asyncDispose](): Promise<void> {
    for (const part of [this.#control, this.#connection]) part[Symbol.dispose]();
    this.#primary.reset();
    return Promise.resolve();
  }

  async #give(words: string): Promise<ScriptState> {
    this.#given = null;
    this.#primary.reset();
    let state = await this.#control.give(words);
    this.#given = words;
    this.#repairAt = performance.now() + REPAIR_EVERY_MS;
    const deadline = performance.now() + EFFECT_MS;
    while ((!state.isCurrent || state.phase === 'busy') && performance.now() < deadline) {
      await sleep(EFFECT_EVERY_MS);
      state = await this.#control.state();
    }
    return state;
  }

  async #repair(state: ScriptState): Promise<void> {
    if (!state.isCurrent || performance.now() < this.#repairAt) return;
    this.#repairAt = performance.now() + REPAIR_EVERY_MS;
    await this.#control.remind();
  }

  async #observe(order: Order | null, state: ScriptState): Promise<Observation> {
    const { phase, position } = state;
    if (phase === 'alone') return { tag: 'leading', link: null, isFlushed: false };
    if (phase === 'leading') return await this.#observePrimary(order, state);
    // An earlier order to lead may just be taking effect.
    if (!state.isCurrent || phase === 'busy') return UNKNOWN;
    if (phase === 'standby') return await this.#observeStandby(order, state);
    if (order?.tag === 'follow') await this.#repair(state);
    if (phase === 'empty') return { tag: 'empty' };
    // Some standbys answer no query until they hear from a primary, but can still be promoted.
    return order?.tag === 'follow'
      ? { tag: 'following', position, isStreaming: false }
      : { tag: 'idle', position };
  }

  async #observePrimary(order: Order | null, state: ScriptState): Promise<Observation> {
    const [row] = await this.#connection.query<PrimaryRow>(PRIMARY_QUERY, 'primary');
    if (row === undefined) return UNKNOWN;
    if (order?.tag !== 'lead') return this.#primary.observe(null, row, null);
    if (hasSettingsOf(order, row) && hasSlotsOf(order, row) && !row.hasNewOverrides) this.#settle(state);
    else await this.#repair(state);
    return this.#primary.observe(state.isCurrent ? order : null, row, order.follower);
  }

  async #observeStandby(order: Order | null, state: ScriptState): Promise<Observation> {
    const [row] = await this.#connection.query<StandbyRow>(STANDBY_QUERY, 'standby');
    if (row === undefined) return UNKNOWN;
    // After a restart, the server knows only the WAL that it has replayed so far. `state` may be from before that.
    const measured = row.streamsAs === null ? await this.#control.state() : state;
    const position = Math.max(row.position, measured.position);
    if (order?.tag !== 'follow') {
      return row.hasReceiver
        ? { tag: 'following', position, isStreaming: row.streamsAs !== null }
        : { tag: 'idle', position };
    }
    const isStreaming = row.streamsAs === order.name;
    if (isStreaming && !row.needsRepair) this.#settle(state);
    else await this.#repair(state);
    return { tag: 'following', position, isStreaming };
  }

  #settle(state: ScriptState): void {
    if (!state.isCurrent || state.problem !== '') return;
    this.#steady = state;
    this.#repairAt = 0;
  }
}
