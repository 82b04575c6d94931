import type { OneOffFact } from '../../../src/facts.ts';
import type { When } from '../../../src/interfaces/when.ts';
import { RELEASE_TYPE } from '../../../src/ledger/releases/release-status.ts';
import type { View } from '../../../src/ledger/view.ts';

/** Longer than it takes to copy the output and write the result. */
const RECORDED_MS_MAX = 60_000;

type Parts = {
  readonly view: () => View;
  readonly when: When;
  readonly loop: { readonly drained: Promise<void> };
  readonly closing: AbortSignal;
};

/**
 * Keeps a release command's exited dyno until its result is stored. If the agent restarts before that, the next one
 * reads the exit status instead of running the command again.
 */
export async function mayRemove({ view, when, loop, closing }: Parts, fact: OneOffFact): Promise<boolean> {
  if (!fact.name.startsWith(`${RELEASE_TYPE}.`)) return true;
  const isRecorded = (): boolean =>
    view().apps.get(fact.app)?.releases.get(fact.release)?.status !== 'pending';
  try {
    await when(isRecorded, { withinMs: RECORDED_MS_MAX, signal: closing });
  } catch (error) {
    if (closing.aborted) return false;
    throw error;
  }
  await loop.drained;
  // A closed loop drops the ops that it has not stored.
  return !closing.aborted;
}
