import type { WantedSlot } from '../../dynos/placement/types.ts';

/** Whether the slot runs a data server, such as a database, that may need to recover its data before it listens. */
export function recovers({ type, listens, volumes }: WantedSlot): boolean {
  return type !== 'web' && listens && volumes.length > 0;
}
