import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import { pause } from '../../lib/waiting/pause.ts';

/** The shortest wait, so that a burst of webhooks causes few requests to the git host. */
const GAP_MS = 500;

/** Waits for `waitMs`, or until `isDue` holds or `signal` aborts. Returns whether it holds. */
export async function untilNextCheck(
  { when }: Pick<LocalPeer, 'when'>,
  waitMs: number,
  signal: AbortSignal,
  isDue: () => boolean,
): Promise<boolean> {
  await pause(GAP_MS, signal);
  try {
    return await when(isDue, { withinMs: waitMs - GAP_MS, signal });
  } catch (error) {
    if (signal.aborted) return false;
    throw error;
  }
}
