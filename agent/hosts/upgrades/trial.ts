import { setTimeout as sleep } from 'node:timers/promises';
import { readChoice, updateChoice } from './choice.ts';
import { OWN_BUNDLE } from './launch.ts';
import type { UpgradeParts } from './upgrade-parts.ts';

/** How long a new agent must keep running before its host keeps the version. */
const STEADY_MS_MAX = 10_000;

/**
 * Settles the trial that this start belongs to or follows. A new version passes if its router serves, it keeps running
 * for a while and it reaches a peer. The supervisor enforces the time limit.
 * @returns false if this agent must make way for the previous version
 */
export async function settleTrial({
  config: { dir },
  localPeer,
  router,
  others,
  closing: signal,
}: UpgradeParts): Promise<boolean> {
  const { trial } = readChoice(dir);
  if (trial === null) return true;
  const { upgrade, version, blob, withinMs, needsPeer } = trial;
  const fail = (reason: string): void => updateChoice(dir, { trial: null, failure: { upgrade, reason } });
  if (blob !== OWN_BUNDLE) {
    fail('The host stopped before the new agent was up');
    return true;
  }
  if (router.hasFailedReplacement) {
    fail('The new router did not start (see router.log)');
    return false;
  }
  await sleep(Math.min(STEADY_MS_MAX, withinMs / 12), undefined, { signal });
  await localPeer.when(() => !needsPeer || others().length > 0, { withinMs: Infinity, signal });
  updateChoice(dir, { current: { version, blob }, trial: null, failure: null });
  return true;
}
