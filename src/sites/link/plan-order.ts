/*
 * Every office host derives orders from its view, and no op records them. Instead, an order names its basis: the last op
 * of each of the office's logs. A host may replace an order only if it has all those ops. So a host that is behind, split
 * off or restored from a backup cannot take a site back, however many ops it writes and whatever its clock says.
 */
import { remembered } from '../../lib/collections/remembered.ts';
import type { AuthorLogs } from '../../ledger/author-logs.ts';
import { digest } from '../../ledger/codec.ts';
import type { Basis, Link, OrderStamp } from '../../ledger/sites/site-types.ts';

const MARK_LENGTH = 8;

export type OrderPlan =
  | { readonly tag: 'same' | 'ahead' }
  | { readonly tag: 'send'; readonly stamp: OrderStamp };

/** @param hash of the order that `logs` lead to */
export function planOrder(
  link: Pick<Link, 'overrules' | 'purpose'>,
  hash: string,
  logs: AuthorLogs,
  held: OrderStamp | null,
  isSplit: boolean,
): OrderPlan {
  if (held?.hash === hash) return { tag: 'same' };
  // A restored home needs its entrance and its backups at once, and their orders hold nothing that could be lost.
  const isFree = held === null || link.overrules === held.number || (link.purpose !== 'apps' && !isSplit);
  if (!isFree && !includes(logs, held.basis)) return { tag: 'ahead' };
  const basis = basisOf(logs);
  // When the halves of a split site meet again, the order from the longer history must have the higher number.
  const ops = Object.values(basis).reduce((sum, each) => sum + each, 0);
  return { tag: 'send', stamp: { hash, basis, number: Math.max(ops, (held?.number ?? 0) + 1) } };
}

const byMark = remembered(
  (logs: AuthorLogs): AuthorLogs =>
    new Map([...logs].map(([name, log]) => [digest(name).slice(0, MARK_LENGTH), log])),
);

const basisOf = remembered((logs: AuthorLogs): Basis => {
  const entries = [...byMark(logs)].flatMap(([mark, { height }]) =>
    keysAt(logs, mark, height + 1).map((key) => [key, height + 1] as const),
  );
  return Object.fromEntries(entries);
});

function includes(logs: AuthorLogs, basis: Basis): boolean {
  return Object.entries(basis).every(([key, length]) =>
    keysAt(logs, key.slice(0, MARK_LENGTH), length).includes(key),
  );
}

/** A key marks the op as well as the log, because a host whose disk was put back fills the same positions again. */
function keysAt(logs: AuthorLogs, mark: string, length: number): readonly string[] {
  const log = byMark(logs).get(mark);
  if (log === undefined || length < 1 || length > log.height + 1) return [];
  return (log.ids.get(length - 1) ?? []).map((id) => mark + id.slice(0, MARK_LENGTH));
}
