import { notFound } from '../../errors.ts';
import type { App } from '../apps/app-types.ts';
import { mustApp } from '../apps/decide-app.ts';
import type { CommandOf } from '../command.ts';
import type { Fold } from '../fold-state.ts';
import { compareHlc, type Hlc } from '../hlc.ts';
import type { OpDraft } from '../op.ts';
import { headsOf } from '../register.ts';
import { newestReleases } from '../releases/release-history.ts';
import { isWished } from './plan-deploy.ts';

export function setRepository(fold: Fold, command: CommandOf<'repository.set'>): readonly OpDraft[] {
  const { state, app } = mustApp(fold, command.app);
  const { settings } = command;
  // A retried request.
  if ((settings?.repository ?? null) === (app.repository?.repository ?? null)) return [];
  const parents = headsOf(state.repository.settings);
  const set: OpDraft = { parents, body: { kind: 'repository.set', app: app.id, settings } };
  if (settings === null || !isBuiltBefore(app, state.layout[0]?.hlc)) return [set];
  // The app may have the branch's commit, but from another folder. The request comes first, so that no check misses it.
  const { repository } = settings;
  const body = { kind: 'repository.ask', app: app.id, repository, by: 'user', commit: null } as const;
  return [{ parents: headsOf(state.repository.asked), body }, set];
}

/** Changes a setting. The connection keeps its id, and with it the record of its deploys. */
export function updateRepository(
  fold: Fold,
  { app: id, obeysSkipMarks }: CommandOf<'repository.update'>,
): readonly OpDraft[] {
  const { state, app } = mustApp(fold, id);
  const before = state.repository.settings[0]?.value ?? null;
  if (before === null || app.repository === null) return [];
  const settings = { ...before, obeysSkipMarks, createdAt: app.repository.createdAt };
  return [
    { parents: headsOf(state.repository.settings), body: { kind: 'repository.set', app: id, settings } },
  ];
}

function isBuiltBefore(app: App, change: Hlc | undefined): boolean {
  if (change === undefined) return false;
  const built = newestReleases(app).find(({ cause }) => cause === 'deploy');
  return built !== undefined && compareHlc(built.hlc, change) < 0;
}

/**
 * Requests a check for new commits. Webhooks can be redelivered or replayed, so one that repeats the last announced
 * commit writes nothing.
 */
export function askRepository(fold: Fold, command: CommandOf<'repository.ask'>): readonly OpDraft[] {
  const { state, app } = mustApp(fold, command.app);
  const { repository, by, commit } = command;
  const known = app.repository;
  if (known?.repository !== repository) {
    throw notFound(
      'repository',
      `The app "${app.name}" is not connected to that repository.`,
      `Connect it: kith repo:connect URL -a ${app.name}`,
    );
  }
  if (by === 'webhook' && commit !== null && known.asked?.commit === commit) return [];
  // A user's request must not turn into a check that may skip the commit.
  if (by === 'webhook' && isWished(known)) return [];
  const parents = headsOf(state.repository.asked);
  return [{ parents, body: { kind: 'repository.ask', app: app.id, repository, by, commit } }];
}

/** Ignores reports about a repository that is no longer connected to the app. */
export function reportRepository(fold: Fold, command: CommandOf<'repository.report'>): readonly OpDraft[] {
  const { state, app } = mustApp(fold, command.app);
  const { repository, report } = command;
  if (app.repository?.repository !== repository) return [];
  const parents = headsOf(state.repository.report);
  return [{ parents, body: { kind: 'repository.report', app: app.id, repository, ...report } }];
}
