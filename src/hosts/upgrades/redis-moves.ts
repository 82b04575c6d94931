/* The target of `separate-redis` lists its add-ons, so an order covers what is left of them, and no later ones. */
import type { Addon } from '../../ledger/addons/addon-types.ts';
import type { Given } from './step-types.ts';

type Movable = Pick<Addon, 'id'>;

/** A target has at most 500 characters. Further add-ons need another order. */
const MOVES_MAX = 70;
const markOf = ({ id }: Movable): string => id.slice(-6);

/** An earlier build's order has no target, and covers all. */
export function coveredBy<T extends Movable>(target: string, addons: readonly T[]): readonly T[] {
  return addons.filter((addon) => target === '' || target.split(' ').includes(markOf(addon)));
}

export function planMoves<T extends Movable>(
  addons: readonly T[],
  given: Given,
): { readonly moves: readonly T[]; readonly target: string } {
  if (given !== null) {
    const left = coveredBy(given.target, addons);
    if (given.tag === 'ordered' ? left.length > 0 : left.length === addons.length)
      return { moves: left, target: given.target };
  }
  const moves = addons.slice(0, MOVES_MAX);
  return { moves, target: moves.map(markOf).join(' ') };
}
