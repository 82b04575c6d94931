import type { Logger } from 'pino';
import type { DynoId } from '../../src/ids.ts';
import type { ReplicaDriver } from '../../src/interfaces/replicas.ts';
import type { Store } from '../../src/interfaces/store.ts';
import { seatAt } from '../../src/ledger/volumes/roles.ts';
import type { ReplicaFact } from '../../src/reports/replica.ts';
import { freshVotes } from '../../src/roles/ballot.ts';
import { restoreRoles } from '../../src/roles/roles-state.ts';
import type { RolesEffect, RolesEvent, RolesState, RolesWorld } from '../../src/roles/roles-state.ts';
import { stepRoles } from '../../src/roles/step-roles.ts';
import { TICK_MS } from '../../src/roles/timing.ts';
import type { Step } from '../../src/step.ts';
import { Changes } from '../lib/waiting/changes.ts';
import type { Tasks } from '../lib/waiting/tasks.ts';
import { drive } from './drive.ts';
import { votesShape } from './roles-service.ts';

/** Fills only while the disk hangs. The oldest events are then dropped, and their senders repeat them. */
const INBOX_MAX = 200;
/** Without roles or a seat, only news can give this peer something to do. */
const IDLE_MS = 30_000;

export type RolesKeeperParts = {
  /** Names the stored votes. */
  readonly key: string;
  readonly store: Pick<Store, 'getRecord' | 'putRecord'>;
  /** Null once the volume is gone or has another base, or the agent closes. */
  readonly world: (canPersist: boolean) => RolesWorld | null;
  readonly perform: (effect: RolesEffect) => void;
  readonly report: (dyno: DynoId, fact: ReplicaFact | null) => void;
  readonly openDriver: (dyno: DynoId) => ReplicaDriver | null;
  readonly hasDyno: (dyno: DynoId) => boolean;
  readonly closing: AbortSignal;
  readonly tasks: Tasks;
  readonly log: Logger;
};

/** The shell of `stepRoles` for one volume. Others see a state only once its votes are on disk. */
export class RolesKeeper {
  readonly #parts: RolesKeeperParts;
  readonly #changes = new Changes();
  readonly #inbox: RolesEvent[] = [];
  #state: RolesState | null = null;
  #isStoreFailing = false;

  constructor(parts: RolesKeeperParts) {
    this.#parts = parts;
  }

  get state(): RolesState | null {
    return this.#state;
  }

  dispatch(event: RolesEvent): void {
    if (event.tag === 'tick' && this.#inbox.length > 0) return;
    if (this.#inbox.push(event) > INBOX_MAX) this.#inbox.shift();
    this.#changes.announce();
  }

  /** Resolves when the world has ended. */
  async run(): Promise<void> {
    const { key, store, world: worldOf, perform, report, closing } = this.#parts;
    const stored = votesShape.nullish().parse(await store.getRecord(key));
    try {
      for (let world = worldOf(true); world !== null; world = worldOf(true)) {
        const before = this.#state ?? restoreRoles(stored ?? freshVotes(world.published), world.now);
        const { state, effects } = await this.#step(before, this.#inbox.shift() ?? { tag: 'tick' }, world);
        this.#state = state;
        for (const effect of effects) perform(effect);
        this.#follow(before, state);
        const isActive = state.fact !== null && seatAt(state.votes.roles, world.self) !== undefined;
        await this.#changes.when(() => this.#inbox.length > 0, { withinMs: isActive ? TICK_MS : IDLE_MS });
      }
    } finally {
      const dyno = drivenDyno(this.#state);
      if (dyno !== null && !closing.aborted) report(dyno, null);
      this.#state = null;
      this.#changes.announce();
    }
  }

  async #step(
    before: RolesState,
    event: RolesEvent,
    world: RolesWorld,
  ): Promise<Step<RolesState, RolesEffect>> {
    const { key, store, log } = this.#parts;
    const next = stepRoles(before, event, { ...world, canPersist: !this.#isStoreFailing });
    if (next.state.votes === before.votes && !this.#isStoreFailing) return next;
    try {
      // After a failure, this first overwrites what the failed write may have left.
      await store.putRecord(key, next.state.votes);
      this.#isStoreFailing = false;
      return next;
    } catch (err) {
      if (!this.#isStoreFailing) log.error({ err }, 'failed to store a vote');
      this.#isStoreFailing = true;
      return stepRoles(before, event, { ...world, canPersist: false });
    }
  }

  #follow(before: RolesState, state: RolesState): void {
    const { report, openDriver, hasDyno, tasks, log } = this.#parts;
    const dyno = drivenDyno(state);
    const isNew = dyno !== drivenDyno(before);
    const { order } = state.server;
    if (state.votes.roles !== before.votes.roles) log.info({ roles: state.votes.roles }, 'roles changed');
    if (dyno !== null && order !== before.server.order)
      log.info({ dyno, order }, 'database server has a new order');
    this.#changes.announce();
    if (dyno !== null && (isNew || state.fact !== before.fact)) report(dyno, state.fact);
    if (dyno === null || !isNew) return;
    tasks.run('drive a database server', () =>
      drive({
        dyno,
        open: () => openDriver(dyno),
        order: () => this.#state?.server.order ?? null,
        isOver: () => drivenDyno(this.#state) !== dyno || !hasDyno(dyno),
        when: this.#changes.when,
        dispatch: (event) => this.dispatch(event),
        log,
      }),
    );
  }
}

function drivenDyno(state: RolesState | null): DynoId | null {
  return state?.fact == null ? null : state.server.dyno;
}
