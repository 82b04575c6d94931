import { mustApp, mustRelease } from '../../ledger/apps/decide-app.ts';
import type { CommandContext, CommandOf } from '../../ledger/command.ts';
import type { Fold } from '../../ledger/fold-state.ts';
import type { OpDraft } from '../../ledger/op.ts';
import type { Release } from '../../ledger/releases/release-types.ts';
import type { Launch } from './outcome-types.ts';
import { hasAnswered } from './must-answer.ts';
import { fallbackOf } from './fallback.ts';
import { holdOf, holdRank, rankOf, standingOf } from './standing.ts';
import { formationAfterDeploy, formationOfFallback } from '../../ledger/apps/decide-formation.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import type { AppState } from '../../ledger/apps/app-state.ts';
import type { UserEmail } from '../../ledger/values.ts';

export function recordOutcome(
  fold: Fold,
  command: CommandOf<'release.outcome'>,
  { user }: CommandContext,
): readonly OpDraft[] {
  const { state, app } = mustApp(fold, command.app);
  const release = mustRelease(app, command.release);
  const { launch } = command;
  if (!isNews(release, launch)) return [];
  return [
    { parents: [release.op], body: { kind: 'release.outcome', app: app.id, release: release.op, launch } },
    ...formationAfterLaunch({ state, app }, release, launch, user),
  ];
}

/** The release and its fallback may declare different process types. */
function formationAfterLaunch(
  on: { readonly state: AppState; readonly app: App },
  release: Release,
  launch: Launch,
  user: UserEmail,
): readonly OpDraft[] {
  const fallback = fallbackOf(on.app, release);
  if (fallback === undefined || release.slug === null) return [];
  const isHeld = standingOf({ ...release, launches: [...(release.launches ?? []), launch] }) === 'held';
  if (isHeld) return on.app.current === release.id ? formationOfFallback(on, fallback, user) : [];
  return on.app.heldBack === release.id ? formationAfterDeploy(on, release.slug, user) : [];
}

/**
 * A launch gets at most one failure and then one success for its dynos, and the same for its errors. So neither a crash
 * loop nor a visitor can fill the ledger. A first good answer that comes late adds one more, and so does each stage of a
 * hold, whose rounds are limited.
 */
export function isNews(release: Release, launch: Launch): boolean {
  if (launch.hasAnswered === true && !hasAnswered(release)) return true;
  if (holdRank(launch.hold) > holdRank(holdOf(release))) return true;
  const known = (release.launches ?? []).filter(({ isCanary }) => isCanary === launch.isCanary);
  return known.every((each) => rankOf(each) < rankOf(launch));
}
