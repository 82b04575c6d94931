import type { Store } from '../../src/interfaces/store.ts';
import { unlessLate } from '../lib/waiting/unless-late.ts';
import type { PeerLoop } from './peer-loop.ts';

/** A host whose disk takes no writes still serves what it has. */
const WAIT_MS_MAX = 3_000;

type OpSource = Pick<Store, 'range'>;

/** Reads ops that the loop names. It knows an op before the store has it, which would take the gap for damage. */
export function onceStored(loop: Pick<PeerLoop, 'drained'>, store: OpSource): OpSource {
  let late: Promise<void> | null = null;
  return {
    async *range(author, epoch, from, to) {
      const { drained } = loop;
      if (drained !== late && (await unlessLate(drained, WAIT_MS_MAX)) === 'late') late = drained;
      yield* store.range(author, epoch, from, to);
    },
  };
}
