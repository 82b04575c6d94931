import type { Duty } from '../duty.ts';
import { linksOf } from '../sites/links.ts';
import type { View } from '../view.ts';
import { allRollouts, appSites, planOf } from './rollouts.ts';

/** At an office, one peer leads the waves of each subject. At a site, one peer fetches the upgrades and stacks that are ordered. */
export function rolloutDuties(view: View): readonly Duty[] {
  const duty = (kind: Duty['kind'], subject: string): Duty => ({
    kind,
    key: `${kind}/${subject}`,
    needsDisk: true,
  });
  return [
    ...allRollouts(view)
      .filter(({ subject }) => planOf(view, subject).isOn && appSites(view).length > 0)
      .map(({ subject }) => duty('rollout', subject)),
    ...linksOf(view)
      .filter(({ side, purpose }) => side === 'site' && purpose === 'apps')
      .flatMap(({ id }) => [
        duty('site-upgrade', id),
        ...(view.stacks.size > 0 ? [duty('site-stack', id)] : []),
      ]),
  ];
}

export function subjectOfDuty({ kind, key }: Duty): string {
  return key.slice(kind.length + 1);
}
