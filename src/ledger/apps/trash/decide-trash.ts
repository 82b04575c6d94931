/*
 * A destroyed app keeps its id and its registers, so a restore mostly revives them. One command writes, in this order:
 *
 * 1. Ops that give up what others have taken meanwhile, and rights that have ended (`lapsed-claims.ts`). Releases that
 *    were pending fail.
 * 2. A hold on each volume, and a release that attaches an heir for each database (`returning-data.ts`).
 * 3. `app.restore`, with those ops as parents, so that no peer sees the app alive without them.
 * 4. The heirs. A peer that saw one in a destroyed app would remove it.
 *
 * The rest needs no client. Each volume's host takes the files from its trash and ends the hold, and the add-on worker
 * fills the heirs. Until then, `awaitsData` keeps the dynos stopped.
 */
import { notFound, PlatformError } from '../../../errors.ts';
import type { AppId } from '../../../ids.ts';
import { COMPLETED_VAR } from '../../../lib/settings/compose-marker.ts';
import { mustNotBeLocked } from '../../access/admins-only.ts';
import { actorOf } from '../../access/permissions.ts';
import { attachmentsOf, isGoing } from '../../addons/attachments.ts';
import { discardDump } from '../../addons/decide-dump.ts';
import { OP_PARENTS_MAX } from '../../codec.ts';
import type { CommandContext, CommandOf } from '../../command.ts';
import { draftRef } from '../../draft-ref.ts';
import type { Fold } from '../../fold-state.ts';
import type { OpDraft } from '../../op.ts';
import { pauseDrafts } from '../../jobs/decide-job.ts';
import { headsOf } from '../../register.ts';
import { failPendingReleases } from '../../releases/decide-release-phase.ts';
import type { View } from '../../view.ts';
import { copiesInUse } from '../../volumes/fold-volume.ts';
import { mustShareNothing } from '../../volumes/mount-rules.ts';
import type { App } from '../app-types.ts';
import { mustApp, mustFreeName } from '../decide-app.ts';
import { scaleDraft } from '../decide-formation.ts';
import { endMark } from './ended-apps.ts';
import { lapsedClaims } from './lapsed-claims.ts';
import type { Restore, RestoreStep } from './restore-step.ts';
import { returningData } from './returning-data.ts';
import { LOSS_LENGTH_MAX, LOSSES_MAX, type EntryRef } from './trash-types.ts';
import { keepReviewsClosed } from '../../pipelines/keep-reviews-closed.ts';

export function destroyApp(fold: Fold, { app }: CommandOf<'app.destroy'>): readonly OpDraft[] {
  return [...closingDrafts(fold, [app]), destroyDraft(fold, fold.view, app)];
}

/** The services may use each other's volumes and add-ons. Those links stay, for a restore. */
export function destroyProject(fold: Fold, { name, apps }: CommandOf<'project.destroy'>): readonly OpDraft[] {
  const after = withDestroyed(fold.view, apps, true);
  return [
    ...closingDrafts(fold, apps),
    ...apps.map((app) => destroyDraft(fold, after, app, { id: apps[0] ?? app, name })),
  ];
}

function closingDrafts(fold: Fold, destroyed: readonly AppId[]): readonly OpDraft[] {
  return keepReviewsClosed(
    fold,
    ({ id, coupling }) => destroyed.includes(id) && coupling?.stage !== 'review',
  );
}

export function restoreApps(
  before: Fold,
  command: CommandOf<'app.restore'>,
  by: CommandContext,
): readonly OpDraft[] {
  const returning = command.apps.filter(({ app }) => before.view.apps.get(app)?.destroyed !== false);
  const ids = returning.map(({ app }) => app);
  const fold = { ...before, view: withDestroyed(before.view, ids, false) };
  const drafts: OpDraft[] = [];
  const restores = returning.map((wish) => {
    const { state, app } = mustApp(fold, wish.app);
    if (app.fate?.tag !== 'destroyed' || app.hasEnded === true)
      throw notFound('app', `"${app.name}" was deleted from the trash.`);
    mustNotBeLocked(fold.view, actorOf(fold.view, by.user), app);
    if (before.view.names.has(wish.name))
      throw new PlatformError(
        'conflict',
        `Cannot restore "${app.name}": another app is named "${wish.name}"`,
        {
          hint: `Choose another name: \`kith apps:restore ${command.entry.name} --as NEW\``,
        },
      );
    const name = mustFreeName(before, wish.name, by.user);
    const restore = { before: before.view, fold, state, app, wish, command, by };
    const steps = [
      ...lapsedClaims(restore),
      ...interruptedReleases(restore),
      ...earlierScale(restore),
      ...returningData(restore),
    ];
    drafts.push(...steps.filter((step) => typeof step !== 'string'));
    const losses = shortened(steps.filter((step) => typeof step === 'string'));
    return {
      parents: [...new Set([...headsOf(state.trash.fates), ...headsOf(state.name)])],
      body: { kind: 'app.restore', app: app.id, name, entry: command.entry, losses } as const,
    };
  });
  const isHeir = ({ body }: OpDraft): boolean => body.kind === 'addon.create';
  return inStages([drafts.filter((draft) => !isHeir(draft)), restores, drafts.filter(isHeir)]);
}

export function purgeApps(fold: Fold, { apps }: CommandOf<'app.purge'>): readonly OpDraft[] {
  return apps.flatMap((id): readonly OpDraft[] => {
    const app = fold.view.apps.get(id);
    if (app?.destroyed !== true) throw notFound('app', "Couldn't find that app in the trash.");
    if (app.fate?.tag === 'purged' || app.hasEnded === true) return [];
    const awaited = new Set(
      fold.view.apps
        .values()
        .flatMap(({ addons }) => addons.values())
        .flatMap(({ state, from }) => (state === 'provisioning' ? [from] : [])),
    );
    return [
      { parents: headsOf(fold.state.apps.get(id)?.trash.fates), body: { kind: 'app.purge', app: id } },
      ...[...app.addons.keys()]
        .filter((addon) => !awaited.has(addon))
        .flatMap((addon) => discardDump(fold, { type: 'addon.discard', app: id, addon })),
    ];
  });
}

export function recordEnds({ state }: Fold, { ends }: CommandOf<'app.end'>): readonly OpDraft[] {
  return ends.flatMap(({ app, mark }): readonly OpDraft[] => {
    const found = state.apps.get(app);
    if (found === undefined || found.ended !== undefined || endMark(found) !== mark) return [];
    return [{ parents: headsOf(found.trash.fates), body: { kind: 'app.end', app, mark } }];
  });
}

/** @param view shows which other apps stay */
function destroyDraft(fold: Fold, view: View, id: AppId, project?: EntryRef): OpDraft {
  const { state, app } = mustApp(fold, id);
  mustLendNothing(view, app);
  mustShareNothing(view, app);
  const copies = [...app.volumes.values()].flatMap(copiesInUse);
  return {
    parents: headsOf(state.trash.fates),
    body: { kind: 'app.destroy', app: id, copies, ...(project && { project }) },
  };
}

/** Destroying an app destroys its add-ons, so other apps attached to them would lose their data. */
function mustLendNothing(view: View, app: App): void {
  for (const addon of app.addons.values()) {
    if (isGoing(addon)) continue;
    const borrower = attachmentsOf(view, addon.id).find((each) => each.app.id !== app.id);
    if (borrower === undefined) continue;
    const { name } = borrower.app;
    throw new PlatformError(
      'invalid_params',
      `Cannot destroy "${app.name}": its add-on "${addon.name}" is attached to "${name}" too.`,
      { hint: `Detach it there first: kith addons:detach ${borrower.attachment.name} -a ${name}` },
    );
  }
}

/** A command may have begun, even if this peer knows of no attempt, and must not run twice. */
function* interruptedReleases(restore: Restore): Generator<RestoreStep> {
  const drafts = failPendingReleases(restore, 'the app was destroyed before it finished', restore.by.user);
  yield* drafts;
  if (drafts.length > 0)
    yield `A release that had not finished has failed. See \`kith releases -a ${restore.wish.name}\``;
}

/** A project's services were stopped in order just before their destruction. A task that has completed stays so. */
function* earlierScale({ state, app, by }: Restore): Generator<RestoreStep> {
  if (app.fate?.tag !== 'destroyed' || app.fate.project === null) return;
  yield* pauseDrafts({ state, app }, { isPaused: false, byStop: true });
  if (app.config.get(COMPLETED_VAR)?.value != null) return;
  if (app.formation.values().some(({ quantity }) => quantity > 0)) return;
  for (const { type, size, stopped } of app.formation.values())
    if (stopped !== undefined) yield scaleDraft(state, type, { quantity: stopped, size }, by.user);
}

function withDestroyed(view: View, ids: readonly AppId[], destroyed: boolean): View {
  const apps = [...view.apps].map(
    ([id, app]) => [id, ids.includes(id) ? { ...app, destroyed } : app] as const,
  );
  return { ...view, apps: new Map(apps) };
}

function shortened(losses: readonly string[]): readonly string[] {
  const all = [...new Set(losses)].map((loss) => loss.slice(0, LOSS_LENGTH_MAX));
  if (all.length <= LOSSES_MAX) return all;
  return [...all.slice(0, LOSSES_MAX - 1), `${all.length - LOSSES_MAX + 1} more things did not return`];
}

/** Makes the ops of each stage the parents of all later ones. */
function inStages(stages: readonly (readonly OpDraft[])[]): readonly OpDraft[] {
  return stages.flatMap((stage, at) => {
    const earlier = stages
      .slice(0, at)
      .flat()
      .map((_, index) => draftRef(index));
    return stage.map(({ parents, body }) => ({
      parents: [...earlier, ...parents].slice(-OP_PARENTS_MAX),
      body,
    }));
  });
}
