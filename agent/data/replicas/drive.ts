import type { Logger } from 'pino';
import type { DynoId } from '../../../src/ids.ts';
import type { ReplicaDriver } from '../../../src/interfaces/replicas.ts';
import type { When } from '../../../src/interfaces/when.ts';
import type { Observation, Order } from '../../../src/data/roles/replica-types.ts';
import type { RolesEvent } from '../../../src/data/roles/roles-state.ts';
import { onGrid } from '../../lib/waiting/timers.ts';

/** A lost follower shows in these answers, and clients wait until it does. */
const STEADY_MS = 500;
/** For a follower, whose answers decide nothing while its primary is open. */
const RESTING_MS = 1_000;
/** Clients may be waiting for the result of a new order, so look more often for a while. */
const EAGER_MS = 50;
const EAGER_FOR_MS = 3_000;
/** After this time, a step that has not ended counts as no answer. */
const STEP_MS = 5_000;

export type DriveParts = {
  readonly dyno: DynoId;
  /** Null while the dyno cannot be driven yet. */
  readonly open: () => ReplicaDriver | null;
  readonly order: () => Order | null;
  readonly isOver: () => boolean;
  readonly followsOpenPrimary: () => boolean;
  readonly when: When;
  readonly dispatch: (event: RolesEvent) => void;
  readonly log: Logger;
};

/** Gives one dyno's server its orders, and reports what it does. */
export async function drive({
  dyno,
  open,
  order: current,
  isOver,
  followsOpenPrimary,
  when,
  dispatch,
  log,
}: DriveParts): Promise<void> {
  let driver: ReplicaDriver | null = null;
  let changedAt = performance.now();
  let lastError = '';
  const step = async (order: Order | null): Promise<Observation> => {
    try {
      driver ??= open();
      return (await driver?.step(order)) ?? { tag: 'unknown' };
    } catch (err) {
      if (String(err) !== lastError) log.info({ dyno, err }, 'database server did not answer');
      lastError = String(err);
      return { tag: 'unknown' };
    }
  };
  const mayRest = (): boolean => followsOpenPrimary() && driver?.mayRest?.() === true;
  await using cleanup = new AsyncDisposableStack();
  cleanup.defer(async () => await driver?.[Symbol.asyncDispose]());
  while (!isOver()) {
    const order = current();
    const report = (observation: Observation): void =>
      dispatch({ tag: 'observed', dyno, order, observation });
    const late = setTimeout(() => report({ tag: 'unknown' }), STEP_MS);
    report(await step(order));
    clearTimeout(late);
    const rests = mayRest();
    const isEager = performance.now() - changedAt < EAGER_FOR_MS;
    const withinMs = isEager ? EAGER_MS : onGrid(rests ? RESTING_MS : STEADY_MS);
    await when(() => isOver() || current() !== order || (rests && !mayRest()), { withinMs });
    if (current() !== order) changedAt = performance.now();
  }
}
