import type { SiteStepsResource, UpgradeStepResource } from '../../api/hosts/upgrade-step.ts';
import type { SiteLinks } from '../../interfaces/site-links.ts';
import { linksOf } from '../../ledger/sites/links.ts';
import { isRetiredStep } from '../../ledger/upgrades/retired-steps.ts';
import type { View } from '../../ledger/view.ts';
import { isOpen } from '../../hosts/upgrades/finish/step-lists.ts';
import { kindOf, UPGRADE_STEPS } from '../../hosts/upgrades/upgrade-steps.ts';
import { STEPS_PART, type ReportedStep } from './steps-part.ts';

export const AWAY = 'Away. Its steps can be applied once it is back';
export const UNREPORTED = 'Has not reported its steps yet';
const OF_A_NEWER_KITH = {
  gain: 'Unknown',
  cost: 'Unknown',
  for_scripts: 'Unknown',
  state: 'blocked',
  note: 'This step is from a newer Kith. Upgrade the office first',
} as const;

/** What an office knows from its sites' reports. `own` are the office's steps. */
export function siteSteps(
  view: View,
  links: Pick<SiteLinks, 'contact' | 'reportOf'>,
  own: readonly UpgradeStepResource[],
): readonly SiteStepsResource[] {
  const refused = refusedSteps(own);
  return linksOf(view).flatMap(({ id, name, side, purpose }) => {
    const { isConnected, lastAt } = links.contact(id);
    if (side !== 'office' || purpose !== 'apps' || lastAt === null) return [];
    const report = links.reportOf(id, STEPS_PART);
    if (report === null) return { name, steps: [], note: UNREPORTED };
    const steps = explainSteps(report, refused);
    return { name, steps, note: !isConnected && steps.some(isOpen) ? AWAY : null };
  });
}

/** A site runs the office's apps, so what the office has declined must not reach them by default. */
export function refusedSteps(own: readonly UpgradeStepResource[]): readonly string[] {
  return own.filter((step) => !isOpen(step)).map(({ id }) => id);
}

/** Adds the office's texts. Of the site's words, only ids and notes remain. */
export function explainSteps(
  reported: readonly ReportedStep[],
  refused: readonly string[],
): readonly UpgradeStepResource[] {
  return reported
    .filter(({ id }) => !isRetiredStep(id))
    .map(({ id, state, note }) => {
      const kind = kindOf(id);
      if (kind === undefined) return { id, ...OF_A_NEWER_KITH, command: null };
      const { gain, cost, forScripts } = UPGRADE_STEPS[kind];
      const step = { id, gain, cost, for_scripts: forScripts, state, command: null };
      if (state === 'manual')
        return { ...step, note: 'Log in at the site, where upgrade:finish shows the command to run' };
      if ((state === 'pending' || state === 'failed') && refused.includes(kind))
        return { ...step, state: 'declined', note: 'The office has chosen against it' };
      // Backticks would make a text look like one of Kith's commands.
      return { ...step, note: note == null ? null : `The site says: "${note.replace(/[`"]/g, "'")}"` };
    });
}
