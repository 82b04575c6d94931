import { mustApp, mustRelease } from '../../apps/decide-app.ts';
import type { CommandOf } from '../../command.ts';
import type { Fold } from '../../fold-state.ts';
import type { OpDraft } from '../../op.ts';
import type { Release } from '../release-types.ts';
import type { Launch } from './outcome-types.ts';
import { hasAnswered } from './must-answer.ts';
import { rankOf } from './outcome-of.ts';

export function recordOutcome(fold: Fold, command: CommandOf<'release.outcome'>): readonly OpDraft[] {
  const { app } = mustApp(fold, command.app);
  const release = mustRelease(app, command.release);
  const { launch } = command;
  if (!isNews(release, launch)) return [];
  return [
    { parents: [release.op], body: { kind: 'release.outcome', app: app.id, release: release.op, launch } },
  ];
}

/**
 * A launch gets at most one failure and then one success for its dynos, and the same for its errors. So neither a crash
 * loop nor a visitor can fill the ledger. A first good answer that comes late adds one more.
 */
export function isNews(release: Release, launch: Launch): boolean {
  if (launch.hasAnswered === true && !hasAnswered(release)) return true;
  const known = (release.launches ?? []).filter(({ isCanary }) => isCanary === launch.isCanary);
  return known.every((each) => rankOf(each) < rankOf(launch));
}
