import type { Setbacks } from '../../../src/interfaces/setbacks.ts';
import type { Chore } from './chore-types.ts';
import type { Chores } from './chores.ts';

export type ChoreParts = { readonly chores: Chores; readonly setbacks: Setbacks };
export type PassingChore = AsyncDisposable & { readonly wake: () => void };

/** Keeps a chore that belongs to a connection or a duty. Disposing it also ends its failure. */
export function passingChore({ chores, setbacks }: ChoreParts, chore: Chore): PassingChore {
  const { wake, stop } = chores.keep(chore);
  return {
    wake,
    [Symbol.asyncDispose]: async () => {
      await stop();
      setbacks.succeeded(chore.work ?? { kind: 'task', key: chore.name });
    },
  };
}
