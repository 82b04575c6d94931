import { mustApp, mustRelease } from '../../apps/decide-app.ts';
import type { CommandOf } from '../../command.ts';
import type { Fold } from '../../fold-state.ts';
import type { OpDraft } from '../../op.ts';
import type { Release } from '../release-types.ts';
import type { Launch } from './outcome-types.ts';

export function recordOutcome(fold: Fold, command: CommandOf<'release.outcome'>): readonly OpDraft[] {
  const { app } = mustApp(fold, command.app);
  const release = mustRelease(app, command.release);
  const { launch } = command;
  if (!isNews(release, launch)) return [];
  return [
    { parents: [release.op], body: { kind: 'release.outcome', app: app.id, release: release.op, launch } },
  ];
}

/** A launch gets at most one failure and then one success, so a crash loop cannot fill the ledger. */
export function isNews({ launches = [] }: Release, { isCanary, failure }: Launch): boolean {
  return !launches.some(
    (known) => known.isCanary === isCanary && (known.failure === null || failure !== null),
  );
}
