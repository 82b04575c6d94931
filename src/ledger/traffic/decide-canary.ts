import { PlatformError } from '../../errors.ts';
import { withUnsets } from '../releases/shared-config.ts';
import { attachmentVars, hasSameAttachments } from '../addons/attachments.ts';
import type { AppState } from '../apps/app-state.ts';
import type { App } from '../apps/app-types.ts';
import { mustApp, mustRelease } from '../apps/decide-app.ts';
import { formationAfterDeploy } from '../apps/decide-formation.ts';
import type { CommandContext, CommandOf } from '../command.ts';
import type { Fold } from '../fold-state.ts';
import type { OpDraft } from '../op.ts';
import { isInReach } from '../reach.ts';
import { headsOf } from '../register.ts';
import { rollback } from '../releases/decide-release.ts';
import { headOps, releaseDraft } from '../releases/release-draft.ts';
import { dueReleases } from '../releases/release-status.ts';
import { rollbackDescription } from '../releases/release-text.ts';
import type { Release } from '../releases/release-types.ts';
import { canaryObstacle, canaryRelease } from './canary-dynos.ts';
import type { CanaryOrder } from './traffic-types.ts';
import { standingOf } from '../outcomes/standing.ts';

export function setCanary(
  fold: Fold,
  { app: id, release, percent }: CommandOf<'canary.set'>,
): readonly OpDraft[] {
  const { state, app } = mustApp(fold, id);
  const { current: stable } = app;
  if (stable === null) throw refusal(app, 'start', 'it has no release', 'Deploy the app first');
  if (app.canary?.percent === 0)
    throw refusal(
      app,
      'start',
      'the last abort has not finished',
      'Check its rollback with `kith releases -a APP`',
    );
  const newest = mustRelease(app, app.canary?.newest ?? app.heldBack ?? stable);
  const chosen = mustRelease(app, release ?? stable);
  if (release === stable) {
    const hint = `Run \`kith ps:canary next=${percent}% -a APP\` before you deploy. To try ${chosen.label} now, run \`kith rollback -a APP\` first`;
    throw refusal(app, 'start', `${chosen.label} is the current release`, hint);
  }
  if (standingOf(chosen) === 'held') {
    const hint = `Run \`kith ps:canary next=${percent}% -a APP\`, and then \`kith releases:retry ${chosen.label} -a APP\``;
    throw refusal(app, 'start', `${chosen.label} has failed`, hint);
  }
  const obstacle = canaryObstacle(app, chosen);
  if (obstacle !== null)
    throw refusal(app, 'start', obstacle, 'A canary needs web dynos that can run side by side');
  const flaw = release === null || chosen === newest ? null : flawOf(app, chosen);
  if (flaw !== null) throw refusal(app, 'start', flaw, 'Choose another release: see `kith releases -a APP`');
  return [orderDraft(state, { stable, release, percent, after: newest.number })];
}

/** Makes the canary's release current. An earlier release gets there through a rollback. */
export function promoteCanary(
  fold: Fold,
  command: CommandOf<'canary.promote'>,
  by: CommandContext,
): readonly OpDraft[] {
  const { state, app } = mustApp(fold, command.app);
  const release = canaryRelease(app);
  if (!release?.slug) throw refusal(app, 'promote', 'no release is on trial', 'See `kith ps:canary -a APP`');
  const [pending] = dueReleases(app);
  if (pending !== undefined)
    throw refusal(app, 'promote', `${pending.label} is about to replace it`, 'Wait for its release command');
  if (release.id !== app.canary?.newest)
    return rollback(fold, { type: 'release.rollback', app: app.id, to: release.id }, by);
  return [
    orderDraft(state, null),
    ...formationAfterDeploy({ state, app: { ...app, canary: null } }, release.slug, by.user),
  ];
}

/** Stops the canary, and rolls back the releases since the stable one so that no later release inherits from them. */
export function abortCanary(
  fold: Fold,
  command: CommandOf<'canary.abort'>,
  by: CommandContext,
): readonly OpDraft[] {
  const { state, app } = mustApp(fold, command.app);
  if (app.canary === null)
    throw refusal(app, 'abort', 'it has none', 'To undo a release, run `kith rollback -a APP`');
  const stable = mustRelease(app, app.canary.stable);
  if (app.heads.every((head) => head === stable.id)) return [orderDraft(state, null)];
  const after = Math.max(...app.heads.map((head) => mustRelease(app, head).number));
  // Unlike a user's rollback, an abort must work after add-ons have changed. Their vars stay as they are.
  const ofAddons = attachmentVars(fold.view, app);
  const undone = [...withUnsets(app.config)].filter(
    ([key, write]) =>
      (write.value ?? stable.config.get(key)?.value ?? null) !== null &&
      !ofAddons.has(key) &&
      app.releases.get(write.by)?.cause !== 'addon',
  );
  const config = Object.fromEntries(undone.map(([key]) => [key, stable.config.get(key)?.value ?? null]));
  return [
    orderDraft(state, { stable: stable.id, release: null, percent: 0, after }),
    releaseDraft(state, by, {
      cause: 'rollback',
      description: rollbackDescription(stable),
      slug: stable.slug,
      config,
    }),
  ];
}

/** Why a release other than the newest cannot run. */
function flawOf(app: App, release: Release): string | null {
  const { label, status, slug } = release;
  if (status !== 'succeeded') return `the release command of ${label} has not succeeded`;
  if (slug === null || !isInReach(app, slug)) return `the slug of ${label} is no longer kept`;
  return hasSameAttachments(app, release) ? null : `its add-ons changed after ${label}`;
}

/** The releases are parents too, so that no peer applies an order before the releases that it names. */
function orderDraft(state: AppState, order: CanaryOrder | null): OpDraft {
  return {
    parents: [...headsOf(state.canary), ...headOps(state)],
    body: { kind: 'canary.set', app: state.id, order },
  };
}

function refusal(app: App, verb: string, reason: string, hint: string): PlatformError {
  return new PlatformError('conflict', `Cannot ${verb} a canary of "${app.name}": ${reason}`, { hint });
}
