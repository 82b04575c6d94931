import type { FoldOp } from '../fold-op.ts';
import type { OpBodyOf } from '../op.ts';
import { writtenBy, type Register } from '../register.ts';

/** Whether user-supplied URLs may point to a network: one register for each network that was ever allowed. */
export type NetworksState = ReadonlyMap<string, Register<boolean>>;

export function applyNetwork(
  state: NetworksState,
  op: FoldOp,
  { network, isAllowed }: OpBodyOf<'network.allow'>,
): NetworksState {
  return new Map(state).set(network, writtenBy(op, state.get(network), isAllowed));
}

/** The currently allowed networks, sorted. */
export function toNetworks(state: NetworksState): readonly string[] {
  return [...state].flatMap(([network, [latest]]) => (latest?.value === true ? [network] : [])).toSorted();
}
