import { setTimeout as sleep } from 'node:timers/promises';
import { whyTooFarBehind, type Remembered } from '../../../src/hosts/upgrades/why-too-far-behind.ts';
import type { View } from '../../../src/ledger/view.ts';
import { readChoice, updateChoice } from './choice.ts';
import { OWN_BUNDLE, INSTALLED_VERSION, switchVersion } from './launch.ts';
import type { UpgradeParts } from './upgrade-parts.ts';
import { isOlderBuild } from '../../../src/ledger/upgrades/older-build.ts';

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

/**
 * Ends this agent if it is on trial beside members that it cannot work with. The supervisor then starts the previous
 * version. Call it before anything is written to the ledger, and before the router is replaced.
 */
export function leaveTrialIfTooNew(dir: string, view: View, known: Omit<Remembered, 'formerVersion'>): void {
  const { trial, current } = readChoice(dir);
  if (trial === null || trial.blob !== OWN_BUNDLE) return;
  const isStored = current !== null && isOlderBuild(INSTALLED_VERSION, current.version);
  const formerVersion = isStored ? current.version : INSTALLED_VERSION;
  const reason = whyTooFarBehind(view, { ...known, formerVersion });
  if (reason === null) return;
  updateChoice(dir, { trial: null, failure: { upgrade: trial.upgrade, reason } });
  switchVersion(dir);
}
