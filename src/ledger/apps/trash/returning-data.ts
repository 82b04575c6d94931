import { serverKind } from '../../../lib/databases/engines.ts';
import { PlatformError } from '../../../errors.ts';
import type { AddonId } from '../../../ids.ts';
import { MARKER_VAR } from '../../../lib/settings/compose-marker.ts';
import { actorOf, mayOperate } from '../../access/permissions.ts';
import type { Addon, Attached } from '../../addons/addon-types.ts';
import { findAddonById, isGoing } from '../../addons/attachments.ts';
import { scheduleBackup } from '../../backups/decide-backup.ts';
import { scheduleId } from '../../backups/schedule-names.ts';
import type { Fold } from '../../fold-state.ts';
import { releaseDraft } from '../../releases/release-draft.ts';
import { holdDraft } from '../../volumes/decide-volume.ts';
import { writerOf } from '../../volumes/holders.ts';
import { sharedVolume, shareKey } from '../../volumes/shares.ts';
import { AWAITED, awaitedAttachments, lostSource } from './awaited-data.ts';
import { heirId, lastHeir, wasReady } from './heirs.ts';
import type { Restore, RestoreStep } from './restore-step.ts';

/** Asks for the app's databases and volumes back. */
export function returningData(restore: Restore): readonly RestoreStep[] {
  return [...addons(restore), ...attachments(restore), ...volumes(restore)];
}

function* addons(restore: Restore): Generator<RestoreStep> {
  const { fold, app, wish } = restore;
  for (const addon of app.addons.values()) {
    if (!wentWithApp(fold, addon)) continue;
    // Its removal may be under way, and must finish although the app is back.
    yield { parents: [], body: { kind: 'addon.destroy', app: app.id, addon: addon.id, reason: null } };
    if (getsHeir(fold, addon)) yield* heirOf(restore, addon);
    else
      yield `Kith has no copy of the add-on "${addon.name}". Create another with \`kith addons:create ${addon.service}:${addon.plan} -a ${wish.name}\``;
  }
}

function* heirOf({ fold, app, command, by }: Restore, addon: Addon): Generator<RestoreStep> {
  const { name, service, plan, prefix, attachment } = addon;
  const heir = heirId(addon.id);
  const options = command.options[heir];
  if (options === undefined)
    throw new PlatformError('conflict', `The add-ons of "${app.name}" have just changed`, {
      hint: 'Try again',
    });
  // An heir that was never filled passes on its own source.
  const isEmpty =
    lostSource(fold.view, addon) !== null && awaitedAttachments(app).some((each) => each.addon === addon.id);
  const from = wasReady(addon) && !isEmpty ? addon.id : (addon.from ?? addon.id);
  const settings = { name, service, plan, prefix, options, attachment, user: by.user };
  yield {
    parents: [],
    body: { kind: 'addon.create', app: app.id, addon: heir, ...settings, from, isHeir: true },
  };
  for (const model of fold.view.backups.schedules.values()) {
    if (model.subject.type !== 'database' || model.subject.addon !== addon.id || model.isInherited === true)
      continue;
    const subject = { type: 'database', app: app.id, addon: heir } as const;
    const schedule = { ...model, subject, id: scheduleId(subject, model.target) };
    yield* scheduleBackup(fold, { type: 'backup.schedule', schedule });
  }
}

/** Attachments keep their ids, so that the app can still roll back to its earlier releases. */
function* attachments(restore: Restore): Generator<RestoreStep> {
  const { state, app, wish, by } = restore;
  const moved: Record<string, Attached> = {};
  for (const { id, addon, name, namespace, plan } of app.attachments.values()) {
    const next = successorOf(restore, addon);
    if (next !== null && next !== addon) moved[id] = { addon: next, name, namespace, plan, config: AWAITED };
    if (next === null && !app.addons.has(addon)) yield `The add-on that was attached as ${name} is gone`;
  }
  if (Object.keys(moved).length === 0 && wish.marker === undefined) return;
  yield releaseDraft(state, by, {
    cause: 'addon',
    description: 'Restore from the trash',
    slug: null,
    config: wish.marker === undefined ? {} : { [MARKER_VAR]: wish.marker },
    attachments: moved,
  });
}

/** The add-on that has this one's data after the restore, if the app may use it. */
function successorOf({ fold, app, command }: Restore, id: AddonId): AddonId | null {
  const first = findAddonById(fold.view, id);
  const owner = first && fold.view.apps.get(first.app);
  const last = owner?.addons.get(lastHeir(id, owner.addons));
  if (owner == null || last === undefined) return null;
  if (command.apps.some((each) => each.app === owner.id) && isGoing(last))
    return getsHeir(fold, last) ? heirId(last.id) : null;
  return !isGoing(last) && (last === first || mayOperate(actorOf(fold.view, app.owner), owner))
    ? last.id
    : null;
}

function wentWithApp({ state }: Fold, { app, id, refused }: Addon): boolean {
  return !refused && state.apps.get(app)?.addons.get(id)?.destroyed.length === 0;
}

function getsHeir(fold: Fold, addon: Addon): boolean {
  return (
    wentWithApp(fold, addon) &&
    serverKind(addon.service) !== null &&
    (wasReady(addon) || addon.isHeir === true)
  );
}

function* volumes({ fold: { view }, state, app, wish }: Restore): Generator<RestoreStep> {
  for (const [id, registers] of state.volumes) {
    const volume = app.volumes.get(id);
    if (volume === undefined) continue;
    const host = view.members.get(writerOf(volume));
    if (host?.state !== 'removed') yield holdDraft(app.id, id, registers, 'restore');
  }
  for (const share of app.shares.values()) {
    const { owner, volume } = sharedVolume(view, share);
    if (volume === null)
      yield `The volume of "${owner?.name}" at ${share.path} was destroyed. Restore that app too, or run \`kith volumes:unshare ${shareKey(share)} -a ${wish.name}\``;
  }
}
