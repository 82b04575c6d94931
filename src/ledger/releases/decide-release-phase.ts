import type { OpId } from '../../ids.ts';
import type { AppState } from '../apps/app-state.ts';
import type { App } from '../apps/app-types.ts';
import { mustApp, mustRelease } from '../apps/decide-app.ts';
import { formationAfterDeploy } from '../apps/decide-formation.ts';
import type { CommandContext, CommandOf } from '../command.ts';
import type { Fold } from '../fold-state.ts';
import type { OpBodyOf, OpBody, OpDraft } from '../op.ts';
import { ReleaseEdit, currentOf } from './fold-release.ts';
import { dueReleases } from './release-status.ts';
import type { Release } from './release-types.ts';
import { toCanary } from '../traffic/fold-traffic.ts';

type OnApp = { readonly state: AppState; readonly app: App };

/** Records which peer runs the release command. Writes nothing if the command no longer needs to run. */
export function attemptRelease(fold: Fold, command: CommandOf<'release.attempt'>): readonly OpDraft[] {
  const { app } = mustApp(fold, command.app);
  const release = mustRelease(app, command.release);
  const { slug, peer } = command;
  if (!isOpen(release, slug)) return [];
  const body: OpBody = { kind: 'release.attempt', app: app.id, release: release.op, slug, peer };
  return [{ parents: pastOf(release), body }];
}

/** Records the release command's result, and adjusts the formation if the current release changes. */
export function settleRelease(
  fold: Fold,
  command: CommandOf<'release.settle'>,
  { user }: CommandContext,
): readonly OpDraft[] {
  const { state, app } = mustApp(fold, command.app);
  const release = mustRelease(app, command.release);
  const { slug, status, output, reason } = command;
  if (!isOpen(release, slug)) return [];
  const { draft, after } = settled(app, state.releases, release, { slug, status, output, reason });
  return [draft, ...formationAfter({ state, app }, after, user)];
}

/** Fails each release whose command has no result, oldest first, because a result decides the slug of later ones. */
export function failPendingReleases(on: OnApp, reason: string, user: string): readonly OpDraft[] {
  const drafts: OpDraft[] = [];
  for (let { releases } = on.state; ;) {
    const [due] = dueReleases({ heads: [...releases.heads], releases: releases.releases });
    if (due?.slug == null) return [...drafts, ...formationAfter(on, releases, user)];
    const result = { slug: due.slug.id, status: 'failed', output: null, reason } as const;
    const { draft, after } = settled(on.app, releases, due, result);
    drafts.push(draft);
    releases = after;
  }
}

function settled(
  app: App,
  before: AppState['releases'],
  release: Release,
  result: Omit<OpBodyOf<'release.settle'>, 'kind' | 'app' | 'release'>,
): { readonly draft: OpDraft; readonly after: AppState['releases'] } {
  const body = { kind: 'release.settle', app: app.id, release: release.op, ...result } as const;
  const draft = { parents: pastOf(release), body };
  const edit = new ReleaseEdit(before);
  edit.settle({ id: release.op, hlc: release.hlc, ...draft });
  return { draft, after: edit.done() };
}

function formationAfter(
  { state, app }: OnApp,
  after: AppState['releases'],
  user: string,
): readonly OpDraft[] {
  const current = currentOf(after);
  const next =
    current === (app.heldBack ?? app.current) || current === null ? null : after.releases.get(current)?.slug;
  const canary = toCanary({ canary: state.canary, releases: after });
  return next ? formationAfterDeploy({ state, app: { ...app, canary } }, next, user) : [];
}

function isOpen(release: Release, slug: string): boolean {
  return release.status === 'pending' && release.slug?.id === slug;
}

function pastOf({ op, attempts }: Release): readonly OpId[] {
  return [op, ...attempts.map(({ id }) => id)];
}
