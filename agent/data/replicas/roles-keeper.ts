import type { Logger } from 'pino';
import type { DynoId } from '../../../src/ids.ts';
import type { ReplicaDriver } from '../../../src/interfaces/replicas.ts';
import type { Store } from '../../../src/interfaces/store.ts';
import { seatAt } from '../../../src/ledger/volumes/roles.ts';
import type { ReplicaFact } from '../../../src/lib/reports/replica.ts';
import { restoreRoles } from '../../../src/data/roles/roles-state.ts';
import type { RolesEffect, RolesEvent, RolesState, RolesWorld } from '../../../src/data/roles/roles-state.ts';
import { stepRoles } from '../../../src/data/roles/step-roles.ts';
import { TICK_MS } from '../../../src/data/roles/timing.ts';
import type { Tasks } from '../../lib/waiting/tasks.ts';
import { drive } from './drive.ts';
import { VotesKeeper } from '../lib/roles/votes-keeper.ts';

/** Without roles or a seat, only news can give this peer something to do. */
const IDLE_MS = 30_000;

export type RolesKeeperParts = {
  /** Names the stored votes. */
  readonly key: string;
  readonly store: Pick<Store, 'getRecord' | 'putRecord'>;
  /** Null once the volume is gone or has another base, or the agent closes. */
  readonly world: () => RolesWorld | null;
  readonly perform: (effect: RolesEffect) => void;
  readonly report: (dyno: DynoId, fact: ReplicaFact | null) => void;
  readonly openDriver: (dyno: DynoId) => ReplicaDriver | null;
  readonly hasDyno: (dyno: DynoId) => boolean;
  readonly closing: AbortSignal;
  readonly tasks: Tasks;
  readonly log: Logger;
};

/** The shell of `stepRoles` for one volume. It drives the server in this peer's dyno. */
export class RolesKeeper extends VotesKeeper<RolesState, RolesEvent, RolesWorld, RolesEffect> {
  readonly #parts: RolesKeeperParts;
  #driven: DynoId | null = null;
  #followsOpenPrimary = false;

  constructor(parts: RolesKeeperParts) {
    super({
      ...parts,
      restore: restoreRoles,
      step: stepRoles,
      follow: (before, state, world) => {
        this.#followsOpenPrimary = followsOpenPrimary(state, world);
        this.#follow(before, state);
        return state.fact !== null && seatAt(state.votes.roles, world.self) !== undefined ? TICK_MS : IDLE_MS;
      },
    });
    this.#parts = parts;
  }

  override async run(): Promise<void> {
    try {
      await super.run();
    } finally {
      if (this.#driven !== null && !this.#parts.closing.aborted) this.#parts.report(this.#driven, null);
    }
  }

  #follow(before: RolesState, state: RolesState): void {
    const { report, openDriver, hasDyno, tasks, log } = this.#parts;
    const dyno = drivenDyno(state);
    const isNew = dyno !== this.#driven;
    const { order } = state.server;
    this.#driven = dyno;
    if (dyno !== null && order !== before.server.order)
      log.info({ dyno, order }, 'database server has a new order');
    if (dyno !== null && (isNew || state.fact !== before.fact)) report(dyno, state.fact);
    if (dyno === null || !isNew) return;
    tasks.run('drive a database server', () =>
      drive({
        dyno,
        open: () => openDriver(dyno),
        order: () => this.state?.server.order ?? null,
        isOver: () => drivenDyno(this.state) !== dyno || !hasDyno(dyno),
        followsOpenPrimary: () => this.#followsOpenPrimary,
        when: this.when,
        dispatch: (event) => this.dispatch(event),
        log,
      }),
    );
  }
}

function followsOpenPrimary({ fact, votes }: RolesState, world: RolesWorld): boolean {
  const { primary, isInSync } = votes.roles;
  if (!isInSync || fact?.state !== 'streaming' || world.verdictOf(primary.peer) !== 'alive') return false;
  const theirs = world.dynoOf(primary)?.replica;
  return theirs?.state === 'leading' && theirs.isOpen && theirs.isSwitching !== true;
}

function drivenDyno(state: RolesState | null): DynoId | null {
  return state?.fact == null ? null : state.server.dyno;
}
