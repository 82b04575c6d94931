import { ALL_ENGINES } from '../../lib/databases/engines.ts';
import { mustSuitData } from '../addons/must-suit-data.ts';
import { PlatformError } from '../../errors.ts';
import { CONFIG_KEY_PATTERN } from '../../ids.ts';
import { attachmentVars, hasSameAttachments } from '../addons/attachments.ts';
import type { AppState } from '../apps/app-state.ts';
import type { App } from '../apps/app-types.ts';
import { mustApp, mustRelease } from '../apps/decide-app.ts';
import { formationAfterDeploy } from '../apps/decide-formation.ts';
import type { CommandContext, CommandOf } from '../command.ts';
import type { Fold } from '../fold-state.ts';
import type { OpDraft } from '../op.ts';
import type { Sealed } from '../values.ts';
import { isInReach } from '../reach.ts';
import { isSameSealed } from '../same-sealed.ts';
import type { Snapshot } from './config-snapshot.ts';
import { snapshotOfHeads } from './fold-release.ts';
import { releaseCommandOf } from './release-status.ts';
import { deployDescription, mergeDescription, rollbackDescription } from './release-text.ts';
import type { Release, SlugRef } from './release-types.ts';
import { releaseDraft } from './release-draft.ts';
import { configDrafts } from '../outcomes/stand-in.ts';
import { SLUGS_IN_REACH } from './recent.ts';
import { isKithServer, PASSWORD_VAR } from '../../lib/databases/servers.ts';
import { isExposed } from '../thefts/exposed.ts';
import { runningJob } from '../restore-points/points.ts';
import { isRestoring } from '../images/image-trial.ts';
import { servesInstead } from '../outcomes/fallback.ts';

type ConfigPatch = Readonly<Record<string, Sealed | null>>;

/** Limit on keys plus sealed values. A rollback writes them all in one op, which must fit in 256 KiB. */
const SEALED_CONFIG_BYTES_MAX = 128 * 1024;

/** Writes only the vars that change, and creates no release if none do. */
export function patchConfig(
  fold: Fold,
  command: CommandOf<'config.patch'>,
  by: CommandContext,
): readonly OpDraft[] {
  const { state, app } = mustApp(fold, command.app);
  for (const key of Object.keys(command.config)) mustConfigKey(key);
  const { config: current } = snapshotOfHeads(state.releases);
  const changes = Object.entries(command.config).filter(
    ([key, value]) => !isSameSealed(current.get(key)?.value ?? null, value),
  );
  if (changes.length === 0) return [];
  const config = Object.fromEntries(changes);
  mustAcceptConfig(fold, app, config);
  return configDrafts({ state, app }, config, by);
}

export function mustAcceptConfig(fold: Fold, app: App, config: ConfigPatch): void {
  mustLeaveAddons(fold, app, config);
  mustFit(app, app.config, config);
}

export function deploy(
  fold: Fold,
  command: CommandOf<'release.deploy'>,
  by: CommandContext,
): readonly OpDraft[] {
  const { state, app } = mustApp(fold, command.app);
  const { slug, isForced, skipsCommand } = command;
  mustSuitData(fold.view, app, slug);
  const description = deployDescription(command.description, slug.commit ?? slug.id);
  return [
    releaseDraft(state, by, {
      cause: 'deploy',
      description,
      slug,
      config: {},
      ...(isForced && { isForced }),
      ...(skipsCommand && { skipsCommand }),
    }),
    ...formationNow({ state, app }, slug, by),
  ];
}

/** Creates a release with the target's slug and config vars, and unsets all other vars. */
export function rollback(
  fold: Fold,
  command: CommandOf<'release.rollback'>,
  by: CommandContext,
): readonly OpDraft[] {
  const { state, app } = mustApp(fold, command.app);
  const target = mustRelease(app, command.to);
  const slug = mustBeInReach(app, target);
  // Such a release already runs with the current add-ons.
  if (!servesInstead(app, target)) mustHaveSameAddons(app, target);
  mustSuitData(fold.view, app, slug);
  // Vars set by add-ons keep their current values, because the old ones may no longer work.
  const kept = new Set([...attachmentVars(fold.view, app).keys(), ...replacedLogins(fold, app, target)]);
  if (!hasSameAttachments(app, target))
    for (const [key, write] of target.config)
      if (app.releases.get(write.by)?.cause === 'addon') kept.add(key);
  const keys = [...app.config, ...target.config]
    .filter(([key, { value }]) => value !== null && !kept.has(key))
    .map(([key]) => key);
  const config = Object.fromEntries(keys.map((key) => [key, target.config.get(key)?.value ?? null]));
  const description = rollbackDescription(target);
  // If the data goes back too, the newer code must not return and convert it again.
  const isForced = runningJob(app)?.to != null || isRestoring(app);
  return [
    releaseDraft(state, by, {
      cause: 'rollback',
      description,
      slug,
      config,
      returnsTo: target.id,
      ...(isForced && { isForced }),
    }),
    // A rollback ends any canary.
    ...formationNow({ state, app: { ...app, canary: null } }, slug, by),
  ];
}

/** The vars in which the target has a stolen login that Kith replaces: a server's password, or a copy of an add-on's. */
function replacedLogins({ view }: Fold, app: App, target: Release): readonly string[] {
  return [...app.config].flatMap(([key, { by }]) => {
    const old = target.config.get(key)?.value;
    if (!old || !isExposed(view, old)) return [];
    const isCopy = ALL_ENGINES.some(
      ({ provider }) => app.releases.get(by)?.user === `${provider}@addons.heroku.com`,
    );
    return isCopy || (key === PASSWORD_VAR && isKithServer(app)) ? key : [];
  });
}

function mustHaveSameAddons(app: App, target: Release): void {
  if (hasSameAttachments(app, target)) return;
  throw new PlatformError(
    'invalid_params',
    `Cannot roll back "${app.name}" to ${target.label}: that release had different add-ons`,
    { hint: 'Choose a release with the current add-ons: see `kith releases -a APP` and `kith addons`' },
  );
}

/** As on Heroku, only the provider can change an add-on's vars, and only detaching removes them. */
function mustLeaveAddons(fold: Fold, app: App, config: ConfigPatch): void {
  const set = attachmentVars(fold.view, app);
  const taken = Object.keys(config).filter((key) => (set.get(key) ?? null) !== null);
  if (taken.length === 0) return;
  throw new PlatformError('invalid_params', `Cannot overwrite attachment values ${taken.join(', ')}.`, {
    hint: 'An add-on sets these vars. Remove them with `addons:detach`, or use other names with `addons:attach --as`',
  });
}

/** Returns the release's slug, or throws if the release is not a valid rollback target. */
function mustBeInReach(app: App, { label, slug, status }: Release): SlugRef {
  const refuse = (reason: string, hint: string): never => {
    throw new PlatformError('invalid_params', `Cannot roll back "${app.name}" to ${label}: ${reason}`, {
      hint,
    });
  };
  if (status === 'failed')
    return refuse(
      'its release command failed',
      'Choose a release that succeeded: see `kith releases -a APP`',
    );
  if (status === 'pending') {
    return refuse(
      'its release command has not finished yet',
      'Choose a release that succeeded: see `kith releases -a APP`',
    );
  }
  if (slug === null)
    return refuse(
      'it has no slug',
      'Choose a release that was made after the first deploy: see `kith releases -a APP`',
    );
  if (!isInReach(app, slug)) {
    return refuse(
      `its slug is no longer kept, because ${SLUGS_IN_REACH} newer slugs were deployed`,
      "Choose a later release, or push that release's commit again: see `kith releases -a APP`",
    );
  }
  return slug;
}

export function mergeReleases(
  fold: Fold,
  command: CommandOf<'release.merge'>,
  by: CommandContext,
): readonly OpDraft[] {
  const { state, app } = mustApp(fold, command.app);
  const heads = app.heads.map((id) => mustRelease(app, id));
  if (heads.length < 2) {
    throw new PlatformError(
      'conflict',
      `Cannot merge releases of "${app.name}": it has ${heads.length} head`,
    );
  }
  const description = mergeDescription(heads);
  return [releaseDraft(state, by, { cause: 'merge', description, slug: null, config: {} })];
}

/**
 * Adjusts the formation to the slug if its dynos can start immediately. For a pending release, `settleRelease` does so
 * later.
 */
export function formationNow(
  on: { state: AppState; app: App },
  slug: SlugRef,
  by: CommandContext,
): readonly OpDraft[] {
  const isHeld = on.app.heads.some((head) => on.app.releases.get(head)?.status === 'pending');
  return isHeld || releaseCommandOf(slug) !== null ? [] : formationAfterDeploy(on, slug, by.user);
}

function mustConfigKey(key: string): void {
  // Plain objects cannot store `__proto__` as an ordinary key.
  if (CONFIG_KEY_PATTERN.test(key) && key !== '__proto__') return;
  throw new PlatformError('invalid_params', `"${key}" is not a valid config var name`, {
    hint: 'Use letters, digits and underscores, and do not start with a digit',
  });
}

function mustFit(app: App, current: Snapshot['config'], config: ConfigPatch): void {
  const after = new Map([...current].map(([key, write]) => [key, write.value]));
  for (const [key, value] of Object.entries(config)) after.set(key, value);
  let bytes = 0;
  for (const [key, value] of after) if (value !== null) bytes += key.length + value.length;
  if (bytes <= SEALED_CONFIG_BYTES_MAX) return;
  throw new PlatformError(
    'invalid_params',
    `Cannot set config vars of "${app.name}": they would take ${bytes} bytes, and the limit is ${SEALED_CONFIG_BYTES_MAX}`,
  );
}
