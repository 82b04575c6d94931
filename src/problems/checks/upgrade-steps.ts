import { liveApps } from '../../api/app.ts';
import type { UpgradeStepsResource } from '../../api/hosts/upgrade-step.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { privateSuffixes } from '../../ledger/https/private-names.ts';
import type { Safeguard } from '../../ledger/safeguards/safeguard-types.ts';
import type { View } from '../../ledger/view.ts';
import { ReservedNames } from '../../ledger/zones/reserved-names.ts';
import type { Problem } from '../problem-types.ts';
import { problem } from '../problem.ts';
import { linkProblems } from './access.ts';
import { wantsWeb } from '../../metrics/serving.ts';
import { isGuarded } from '../../ledger/traffic/routing-rules.ts';

/** Stands for the list in commands that are too old to show it. */
export function unfinishedUpgrade(list: UpgradeStepsResource | undefined): readonly Problem[] {
  const open = list?.steps.filter(({ state }) => state !== 'declined') ?? [];
  if (open.length === 0) return [];
  const renewal = open.find(({ id }) => id.startsWith('installation:'))?.command ?? null;
  return [problem('upgrade_unfinished', { count: open.length, renewal })];
}

/** Scripts know three steps by the ids of these problems. Declining the step ends its problem. */
export function* safeguardProblems(view: View, hostDomain: string | null): Generator<Problem> {
  const lacks = (name: Safeguard): boolean =>
    !view.safeguards.has(name) && view.steps?.get(name)?.tag !== 'declined';
  const hasMembers = view.users.values().some(({ role }) => role !== 'admin');
  if (lacks('reserve-names') && hasMembers && new ReservedNames(view, hostDomain).zones().length > 0)
    yield problem('names_not_reserved', {});
  const exposed = lacks('private-names') ? unguardedApps(view) : [];
  if (exposed.length > 0) {
    const suffixes = privateSuffixes(view, hostDomain).filter((suffix) => suffix !== 'local');
    yield problem('names_not_private', { apps: exposed.map(({ name }) => name).sort(), suffixes });
  }
  if (lacks('end-links') && linkProblems(view).length > 0) yield problem('links_not_ended', {});
}

function unguardedApps(view: View): readonly App[] {
  return liveApps(view).filter((app) => wantsWeb(app) && !isGuarded(app.routing));
}
