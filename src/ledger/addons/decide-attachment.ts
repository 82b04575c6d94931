import { PlatformError } from '../../errors.ts';
import type { AppState } from '../apps/app-state.ts';
import type { App } from '../apps/app-types.ts';
import { mustApp } from '../apps/decide-app.ts';
import type { CommandContext, CommandOf } from '../command.ts';
import type { Fold } from '../fold-state.ts';
import type { OpDraft } from '../op.ts';
import { releaseDraft } from '../releases/release-draft.ts';
import {
  attachDescription,
  detachDescription,
  provisionedDescription,
  updateDescription,
} from '../releases/release-text.ts';
import { isSameSealed } from '../same-sealed.ts';
import type { Addon, Attached, Attachment, SealedConfig } from './addon-types.ts';
import { attachedHere, attachmentVars, findAddonById, isGoing, varsOf } from './attachments.ts';
import { mustAttachable, mustAttachmentName, mustBeFree, mustConfirm } from './must-addon.ts';
import { AWAITED } from '../apps/trash/awaited-data.ts';

type On = { readonly state: AppState; readonly app: App };

const ATTACHMENTS_MAX = 100;

const RUNS_COMMAND = { runsCommand: true } as const;

/** Attaches an add-on to its owner or to another app. The same release sets its config vars. */
export function addAttachment(
  fold: Fold,
  command: CommandOf<'attachment.add'>,
  by: CommandContext,
): readonly OpDraft[] {
  const { state, app } = mustApp(fold, command.app);
  const addon = mustAttachable(fold, command.addon);
  const { attachment, name, namespace, confirm, version, vars } = command;
  // A retried request.
  if (app.attachments.has(attachment)) return [];
  mustAttachmentName(name);
  mustBeFree(app, name);
  mustBeCurrent(addon, version);
  if (app.attachments.size >= ATTACHMENTS_MAX) {
    throw new PlatformError(
      'conflict',
      `Cannot attach "${addon.name}" to "${app.name}": the app has reached the limit of ${ATTACHMENTS_MAX} attachments`,
    );
  }
  mustConfirm(
    app,
    varsOf(addon, [{ name }]).map((each) => each.name),
    confirm,
  );
  const isReady = addon.state === 'provisioned';
  const attached = attachedTo(addon, { name, namespace }, isReady ? version : null);
  return [
    releaseDraft(state, by, {
      cause: 'addon',
      description: attachDescription(name, addon.name),
      slug: null,
      config: isReady ? setOnly(vars) : {},
      attachments: { [attachment]: attached },
      // If the add-on is not ready, the release command runs later, when its config vars arrive.
      ...(isReady ? RUNS_COMMAND : {}),
    }),
  ];
}

export function removeAttachment(
  fold: Fold,
  command: CommandOf<'attachment.remove'>,
  by: CommandContext,
): readonly OpDraft[] {
  const { state, app } = mustApp(fold, command.app);
  const attachment = app.attachments.get(command.attachment);
  if (attachment === undefined) {
    throw new PlatformError('not_found', "Couldn't find that add-on attachment.", {
      resource: 'add_on attachment',
    });
  }
  const addon = findAddonById(fold.view, attachment.addon);
  const isItsOwn = addon !== null && addon.app === app.id && !isGoing(addon);
  if (isItsOwn && attachedHere(app, addon.id).length === 1) {
    throw new PlatformError(
      'invalid_params',
      `Cannot detach "${attachment.name}": it is the last attachment of "${addon.name}" to the app that owns it.`,
      { hint: 'Destroy the add-on, or attach it under another name first' },
    );
  }
  const detach = command.isEviction === true ? evictDraft : detachDraft;
  return [detach(fold, { state, app }, [attachment], by)];
}

/** A release that removes these attachments, and unsets their config vars unless another attachment also sets them. */
export function detachDraft(
  fold: Fold,
  on: On,
  attachments: readonly Attachment[],
  by: CommandContext,
): OpDraft {
  return releaseDraft(on.state, by, { ...detachment(fold, on.app, attachments), ...RUNS_COMMAND });
}

/** Like `detachDraft`, but skips the release command. By failing, it would let the app keep another user's add-on. */
export function evictDraft(
  fold: Fold,
  on: On,
  attachments: readonly Attachment[],
  by: CommandContext,
): OpDraft {
  return releaseDraft(on.state, by, detachment(fold, on.app, attachments));
}

function detachment(
  { view }: Fold,
  app: App,
  attachments: readonly Attachment[],
): Parameters<typeof releaseDraft>[2] {
  const gone = new Set(attachments.map(({ id }) => id));
  const left = new Map([...app.attachments].filter(([id]) => !gone.has(id)));
  const kept = attachmentVars(view, { ...app, attachments: left });
  const vars = attachmentVars(view, {
    ...app,
    attachments: new Map(attachments.map((each) => [each.id, each])),
  });
  const unset = [...vars.keys()].filter(
    (name) => !kept.has(name) && (app.config.get(name)?.value ?? null) !== null,
  );
  const addons = new Set(attachments.map(({ addon }) => findAddonById(view, addon)?.name ?? 'gone'));
  return {
    cause: 'addon',
    description: detachDescription(
      attachments.map(({ name }) => name),
      [...addons].join(', '),
    ),
    slug: null,
    config: Object.fromEntries(unset.map((name) => [name, null])),
    attachments: Object.fromEntries(attachments.map(({ id }) => [id, null])),
  };
}

/** A release with the add-on's current config, after its provider has provisioned it or changed its values. */
export function syncAttachments(fold: Fold, command: CommandOf<'attachment.sync'>): readonly OpDraft[] {
  const { state, app } = mustApp(fold, command.app);
  const addon = mustAttachable(fold, command.addon);
  const { version, vars } = command;
  mustBeCurrent(addon, version);
  const stale = attachedHere(app, addon.id).filter(({ config }) => config !== version);
  if (stale.length === 0) return [];
  // A restored app's own copies of the old URL change in the same release, before it starts.
  const isAwaited = stale.some(({ config }) => config === AWAITED);
  const names = new Set(varsOf(addon, stale).map(({ name }) => name));
  const config = Object.fromEntries(
    Object.entries(vars).filter(
      ([name, value]) =>
        (isAwaited || names.has(name)) && !isSameSealed(app.config.get(name)?.value ?? null, value),
    ),
  );
  const set = Object.keys(config).filter((name) => config[name] !== null);
  const isNew = stale.every((attachment) => attachment.config === null);
  // A fixed request id yields a single release even if two peers write it.
  const by = { user: `${addon.service}@addons.heroku.com`, request: `sync ${addon.id} ${version}` };
  return [
    releaseDraft(state, by, {
      cause: 'addon',
      description: isNew
        ? provisionedDescription(addon.name, set)
        : updateDescription(
            stale.map(({ name }) => name),
            addon.service,
          ),
      slug: null,
      config,
      attachments: Object.fromEntries(stale.map((each) => [each.id, attachedTo(addon, each, version)])),
      ...(isNew ? RUNS_COMMAND : {}),
    }),
  ];
}

/** Builds the record that a release stores for an attachment. */
export function attachedTo(
  { id, service, plan }: Addon,
  { name, namespace }: Pick<Attached, 'name' | 'namespace'>,
  config: string | null,
): Attached {
  return { addon: id, name, namespace, plan: `${service}:${plan}`, config };
}

/** Throws if the add-on's config changed after the caller sealed it for the app. The caller must then retry. */
function mustBeCurrent(addon: Addon, version: string): void {
  if (addon.configVersion === version) return;
  throw new PlatformError('conflict', `The config vars of "${addon.name}" have just changed`, {
    hint: 'Try again',
  });
}

function setOnly(vars: SealedConfig): SealedConfig {
  return Object.fromEntries(Object.entries(vars).filter(([, value]) => value !== null));
}
