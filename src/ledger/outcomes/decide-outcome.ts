import { mustApp, mustRelease } from '../apps/decide-app.ts';
import type { CommandContext, CommandOf } from '../command.ts';
import type { Fold } from '../fold-state.ts';
import type { OpDraft } from '../op.ts';
import type { Release } from '../releases/release-types.ts';
import type { Launch } from './outcome-types.ts';
import { hasAnswered } from './must-answer.ts';
import { fallbackOf, isConfigChange } from './fallback.ts';
import { draftsAfterHold } from './stand-in.ts';
import { aftermathOf, holdOf, holdRank, rankOf, standingOf } from './standing.ts';
import { formationAfterDeploy, formationOfFallback } from '../apps/decide-formation.ts';

export function recordOutcome(
  fold: Fold,
  command: CommandOf<'release.outcome'>,
  by: CommandContext,
): readonly OpDraft[] {
  const on = mustApp(fold, command.app);
  const { app } = on;
  const release = mustRelease(app, command.release);
  const { launch } = command;
  if (!isNews(release, launch)) return [];
  const drafts: readonly OpDraft[] = [
    { parents: [release.op], body: { kind: 'release.outcome', app: app.id, release: release.op, launch } },
  ];
  const fallback = fallbackOf(app, release);
  if (fallback === undefined || release.slug === null) return drafts;
  const standing = standingOf({ ...release, launches: [...(release.launches ?? []), launch] });
  // The release and its fallback may declare different process types.
  if (standing !== 'held') {
    const takesOver = app.heldBack === release.id || (app.current === release.id && standing === 'proven');
    const isOwed = takesOver && !isConfigChange(release, fallback) && release.standsIn === undefined;
    return [...drafts, ...(isOwed ? formationAfterDeploy(on, release.slug, by.user) : [])];
  }
  if (app.current !== release.id) return drafts;
  const back = [...drafts, ...formationOfFallback(on, fallback, by.user)];
  return [...back, ...draftsAfterHold(on, { held: release, fallback, launch }, by, back.length)];
}

/**
 * A launch gets at most one failure and then one success for its dynos, and the same for its errors. So neither a crash
 * loop nor a visitor can fill the ledger. A first good answer that comes late adds one more, and so does each stage of a
 * hold and each turn of the aftermath, which are limited.
 */
export function isNews(release: Release, launch: Launch): boolean {
  if (launch.hasAnswered === true && !hasAnswered(release)) return true;
  if (holdRank(launch.hold) > holdRank(holdOf(release))) return true;
  if ((launch.aftermath?.turn ?? 0) > (aftermathOf(release)?.turn ?? 0)) return true;
  const known = (release.launches ?? []).filter(({ isCanary }) => isCanary === launch.isCanary);
  return known.every((each) => rankOf(each) < rankOf(launch));
}
