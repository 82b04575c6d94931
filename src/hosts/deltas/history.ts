import type { PeerFacts } from '../../facts.ts';
import { deltaBetween, follows, type FactsDelta, type FactsVersion } from './delta.ts';

/** A peer's latest deltas, oldest first. With them, a lost message does not cost the whole facts. */
export type History = readonly { readonly delta: FactsDelta; readonly bytes: number }[];

/** Covers 15 seconds at the highest rate of publishing. */
const DELTAS_MAX = 256;
const BYTES_MAX = 512 * 1024;

export function withDelta(history: History, delta: FactsDelta, bytes: number): History {
  const kept = [...history.slice(1 - DELTAS_MAX), { delta, bytes }];
  let total = kept.reduce((sum, entry) => sum + entry.bytes, 0);
  while (total > BYTES_MAX) total -= kept.shift()?.bytes ?? 0;
  return kept;
}

/** The deltas that lead from `held` to `facts`, or the whole facts if the history does not reach that far. */
export function deltasSince(
  history: History,
  held: FactsVersion | null,
  facts: PeerFacts,
): readonly FactsDelta[] {
  // The incarnation can rise without any other change. The last delta carries it.
  const deltas = [...history.map(({ delta }) => delta), deltaBetween(facts, facts)];
  const first = held === null ? -1 : deltas.findIndex((delta) => follows(delta, held));
  return first === -1 ? [deltaBetween(null, facts)] : deltas.slice(first);
}
