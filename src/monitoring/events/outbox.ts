/*
 * The ledger never shrinks, so a flapping link or a crashing agent must not write an op each time. For each cause, a
 * host may write a burst of ops, and then four a day. Meanwhile the absences of each host add up to one.
 */
import { addUp } from '../../ledger/events/absences.ts';
import { ABSENCES_PER_OP_MAX, type Absence, type AbsenceCause } from '../../ledger/events/event-types.ts';

export const BURST_OPS = 6;
export const OP_EVERY_MS = 6 * 3_600_000;

export type Outbox = {
  /** At most one for each host and cause. */
  readonly waiting: readonly Absence[];
  /** By cause. Each op adds `OP_EVERY_MS`, and the agent's running time pays that off. */
  readonly debtMs: Readonly<Record<string, number>>;
};

export const EMPTY_OUTBOX: Outbox = { waiting: [], debtMs: {} };

export function withAbsence(outbox: Outbox, next: Absence): Outbox {
  const earlier = outbox.waiting.find(({ host, cause }) => host === next.host && cause === next.cause);
  const rest = outbox.waiting.filter((each) => each !== earlier);
  return { ...outbox, waiting: [...rest, earlier === undefined ? next : addUp(earlier, next)] };
}

export function afterTime(outbox: Outbox, ms: number): Outbox {
  const debts = Object.entries(outbox.debtMs).filter(([, debt]) => debt > ms);
  return { ...outbox, debtMs: Object.fromEntries(debts.map(([cause, debt]) => [cause, debt - ms])) };
}

export function dueAbsences({ waiting, debtMs }: Outbox): readonly Absence[] {
  const mayWrite = (cause: AbsenceCause): boolean => (debtMs[cause] ?? 0) <= (BURST_OPS - 1) * OP_EVERY_MS;
  return waiting.filter(({ cause }) => mayWrite(cause)).slice(0, ABSENCES_PER_OP_MAX);
}

export function afterWrite({ waiting, debtMs }: Outbox, written: readonly Absence[]): Outbox {
  const debts = written.map(({ cause }) => [cause, (debtMs[cause] ?? 0) + OP_EVERY_MS] as const);
  return {
    waiting: waiting.filter((each) => !written.includes(each)),
    debtMs: { ...debtMs, ...Object.fromEntries(debts) },
  };
}
