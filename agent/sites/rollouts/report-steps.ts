import type { View } from '../../../src/ledger/view.ts';
import { reportSteps, type ReportedStep } from '../../../src/sites/upgrades/steps-part.ts';
import { ownSteps } from '../../lib/own-steps.ts';
import type { SightParts } from '../../lib/step-sight.ts';

/** Hosts' facts change without a change of the ledger. */
const LOOK_MS = 60_000;
/** Notes hold sizes that change all the time, and each change would cost a whole report. */
const REWORD_MS = 6 * 3_600_000;

export function stepsReporter(parts: SightParts): () => Promise<readonly ReportedStep[]> {
  let seen: { readonly view: View | null; readonly at: number } = { view: null, at: 0 };
  let told = { steps: [] as readonly ReportedStep[], key: '', at: 0 };
  return async () => {
    const [view, at] = [parts.localPeer.view(), performance.now()];
    if (view === seen.view && at - seen.at < LOOK_MS) return told.steps;
    const steps = reportSteps(await ownSteps(parts));
    seen = { view, at };
    const key = steps.map(({ id, state, note }) => `${id} ${state} ${note?.replace(/[\d.,]+/g, '')}`).join();
    if (key !== told.key || at - told.at > REWORD_MS) told = { steps, key, at };
    return told.steps;
  };
}
