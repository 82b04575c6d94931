import type { OpId } from '../../ids.ts';
import type { FoldOp } from '../fold-op.ts';
import { headsOf, type Register, writtenBy } from '../register.ts';
import type { Proof, ProofStanding } from './proof-types.ts';

/** `decided` has the tests that passed or failed. */
type Registers = Readonly<Record<'latest' | 'decided' | 'passed', Register<Proof>>>;
export type ProofsState = ReadonlyMap<string, Registers>;

export function proofKey({ schedule, subject }: Pick<Proof, 'schedule' | 'subject'>): string {
  if (subject.type === 'cluster') return `${schedule}/cluster`;
  return [schedule, subject.app, subject.type === 'volume' ? subject.name : subject.addon].join('/');
}

export function applyProof(state: ProofsState | undefined, op: FoldOp, proof: Proof): ProofsState {
  const key = proofKey(proof);
  const { latest = [], decided = [], passed = [] } = state?.get(key) ?? {};
  return new Map(state).set(key, {
    latest: writtenBy(op, latest, proof),
    decided: proof.outcome === 'untried' ? decided : writtenBy(op, decided, proof),
    passed: proof.outcome === 'passed' ? writtenBy(op, passed, proof) : passed,
  });
}

export function proofParents(state: ProofsState | undefined, key: string): readonly OpId[] {
  const { latest, decided, passed } = state?.get(key) ?? {};
  return [...new Set([latest, decided, passed].flatMap(headsOf))];
}

export function toProofs(state: ProofsState): ReadonlyMap<string, ProofStanding> {
  const standings = new Map<string, ProofStanding>();
  for (const [key, { latest, decided, passed }] of [...state].sort(([a], [b]) => (a < b ? -1 : 1))) {
    if (latest[0] === undefined) continue;
    // A pass on the other side of a split does not hide a failure.
    const failed = decided.find(({ value }) => value.outcome === 'failed')?.value ?? null;
    standings.set(key, { latest: latest[0].value, passed: passed[0]?.value ?? null, failed });
  }
  return standings;
}
