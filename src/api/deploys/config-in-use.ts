import { realName } from '../../lib/settings/dotted-names.ts';
import type { ConfigVars } from '../config-vars.ts';

export type UnusedChange = { readonly name: string; readonly change: 'set' | 'removed' };

export type ConfigInUseResource = {
  /** The release that serves. */
  readonly release: { readonly id: string; readonly version: number; readonly label: string };
  /** Its config vars, with the newest values of add-ons. */
  readonly vars: ConfigVars;
  /** The changes of the app's config vars that neither this release nor a canary has. */
  readonly unused: readonly UnusedChange[];
};

export function unusedChanges(latest: ConfigVars, running: readonly ConfigVars[]): readonly UnusedChange[] {
  const names = new Set([latest, ...running].flatMap((vars) => Object.keys(vars)));
  return [...names]
    .filter((name) => running.every((vars) => vars[name] !== latest[name]))
    .sort()
    .map((name) => ({ name, change: Object.hasOwn(latest, name) ? 'set' : 'removed' }));
}

/** Sentences without a last full stop. */
export function describeUnused({ release, unused }: ConfigInUseResource): readonly string[] {
  const namesOf = (wanted: UnusedChange['change']): readonly string[] =>
    unused.flatMap(({ name, change }) => (change === wanted ? realName(name) : []));
  const [set, removed] = [namesOf('set'), namesOf('removed')];
  const values = set.length > 1 ? `values of ${set.join(', ')} are` : `value of ${set.join()} is`;
  return [
    ...(set.length > 0 ? [`The new ${values} not in use yet, because ${release.label} still serves`] : []),
    ...(removed.length > 0 ? [`${release.label} still serves with the removed ${removed.join(', ')}`] : []),
  ];
}

/** Names what a rollback does to the config vars. It never shows a value. */
export function describeTakenBack(before: ConfigVars, after: ConfigVars): readonly string[] {
  const byEffect = Map.groupBy(unusedChanges(after, [before]), ({ name, change }) => {
    if (change === 'removed') return 'removes';
    return Object.hasOwn(before, name) ? 'restores the earlier value of' : 'brings back the removed';
  });
  return [...byEffect].map(
    ([effect, changes]) => `The rollback ${effect} ${changes.map(({ name }) => realName(name)).join(', ')}`,
  );
}
