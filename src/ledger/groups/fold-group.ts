import type { FoldOp } from '../fold-op.ts';
import { compareHlc, type Hlc } from '../hlc.ts';
import { writtenBy, type Register } from '../register.ts';
import type { AppGroup, JoinedGroup } from './group-types.ts';

export type GroupState = {
  readonly writes: Register<AppGroup | null>;
  /** When the app first joined each group, by id. */
  readonly joins: ReadonlyMap<string, Hlc>;
};

export const NO_GROUP: GroupState = { writes: [], joins: new Map() };

export function applyGroup({ writes, joins }: GroupState, op: FoldOp, group: AppGroup | null): GroupState {
  const known = group === null ? undefined : joins.get(group.id);
  const isFirst = group !== null && (known === undefined || compareHlc(op.hlc, known) < 0);
  return {
    writes: writtenBy(op, writes, group),
    joins: isFirst ? new Map(joins).set(group.id, op.hlc) : joins,
  };
}

export function toGroup({ writes: [latest], joins }: GroupState): JoinedGroup | null {
  return latest?.value == null ? null : { ...latest.value, joinedAt: joins.get(latest.value.id) };
}
