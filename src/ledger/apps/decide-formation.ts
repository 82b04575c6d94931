import { DEFAULT_SIZE, DYNO_SIZES, parseSize } from '../../dyno-sizes.ts';
import { notFound, PlatformError } from '../../errors.ts';
import type { ProcessType } from '../../ids.ts';
import type { CommandContext, CommandOf } from '../command.ts';
import type { Fold } from '../fold-state.ts';
import type { OpDraft } from '../op.ts';
import type { UserEmail } from '../values.ts';
import { pauseDrafts } from '../jobs/decide-job.ts';
import { jobsOf } from '../jobs/jobs-of.ts';
import { headsOf } from '../register.ts';
import { RELEASE_TYPE } from '../releases/release-status.ts';
import type { SlugRef, SlugSetup, Release } from '../releases/release-types.ts';
import { restartScope } from './fold-app.ts';
import type { AppState } from './app-state.ts';
import type { App, FormationEntry } from './app-types.ts';
import { mustApp } from './decide-app.ts';
import { SLEEPING_SIZE } from './autosleep.ts';
import { isSingleton, QUANTITY_MAX } from './placement-rules.ts';
import { canaryIndexes } from '../traffic/canary-dynos.ts';
import { isDatabasePath } from '../../lib/limits/mount-paths.ts';
import { declaredVolumes } from '../volumes/declared-volume.ts';
import { isFollowerIndex } from '../volumes/roles.ts';
import { currentSlug, currentRelease } from '../releases/current-release.ts';
import { endOfHold, newestNumber, resumedTypes } from '../outcomes/resumed.ts';

type Scale = Pick<FormationEntry, 'quantity' | 'size' | 'stopped' | 'beforeDeploy' | 'resumedAt'>;

/** Writes one op for each process type that changes. */
export function scaleFormation(
  fold: Fold,
  command: CommandOf<'formation.scale'>,
  { user }: CommandContext,
): readonly OpDraft[] {
  const { state, app } = mustApp(fold, command.app);
  const wanted = new Map<ProcessType, Scale>();
  for (const update of command.updates) {
    const type = mustDeclaredType(app, update.type);
    const before = wanted.get(type) ?? entryOf(app, type);
    const quantity = (update.quantity ?? before.quantity) + (update.by ?? 0);
    if (!Number.isInteger(quantity) || quantity < 0 || quantity > QUANTITY_MAX) {
      throw new PlatformError(
        'invalid_params',
        `Cannot scale ${type} of "${app.name}" to ${quantity}: the quantity must be between 0 and ${QUANTITY_MAX}`,
      );
    }
    if (quantity > 1 && isSingleton(app, type)) {
      throw new PlatformError(
        'invalid_params',
        `Cannot scale ${type} of "${app.name}" to ${quantity}: it is a singleton`,
        { hint: `Run \`kith ps:singleton ${type} --off -a APP\` first` },
      );
    }
    if (quantity > Math.max(1, before.quantity)) mustNotShareDatabase(app, type, quantity);
    if (type === RELEASE_TYPE && quantity > 0) {
      throw new PlatformError(
        'invalid_params',
        `Cannot scale ${type} of "${app.name}": it runs once, before each release`,
      );
    }
    wanted.set(type, { quantity, size: update.size === undefined ? before.size : mustSize(update.size) });
  }
  const resumed = resumedTypes(app, wanted);
  const resumedAt = newestNumber(app);
  const drafts = [...withEarlierScale(app, wanted)]
    .filter(([type, { quantity, size, stopped }]) => {
      const entry = app.formation.get(type);
      return entry?.quantity !== quantity || entry.size !== size || entry.stopped !== stopped;
    })
    .map(([type, scale]) =>
      scaleDraft(state, type, { ...scale, ...(resumed.includes(type) && { resumedAt }) }, user),
    );
  // No job is left to keep paused, and one that is added to the running app must run.
  const endsPause = jobsOf(app).length === 0 && wanted.values().some(({ quantity }) => quantity > 0);
  const resumption = endsPause ? pauseDrafts({ state, app }, { isPaused: false, byStop: true }) : [];
  return [...endOfHold(app, resumed), ...resumption, ...drafts];
}

/** Two database servers in one folder destroy it, and nobody has asked for this volume. */
function mustNotShareDatabase(app: App, type: ProcessType, quantity: number): void {
  const volume = declaredVolumes(app, type).find(({ mount }) => isDatabasePath(mount?.path ?? ''));
  if (volume === undefined) return;
  throw new PlatformError(
    'invalid_params',
    `Cannot scale ${type} of "${app.name}" to ${quantity}: its dynos would all write to the database in the volume "${volume.name}"`,
    { hint: `For dynos that keep no data, first run \`kith volumes:unmount ${volume.name} -a APP\`` },
  );
}

/** A change that stops the whole app records what ran, and forgets what an earlier stop recorded. */
function withEarlierScale(
  app: App,
  wanted: ReadonlyMap<ProcessType, Scale>,
): ReadonlyMap<ProcessType, Scale> {
  const runs = (scales: ReadonlyMap<ProcessType, Scale>): boolean =>
    scales.values().some(({ quantity }) => quantity > 0);
  const after = new Map<ProcessType, Scale>([...app.formation, ...wanted]);
  const isStop = runs(app.formation) && !runs(after);
  return new Map(
    [...(isStop ? after : wanted)].map(([type, { quantity, size }]) => {
      const before = entryOf(app, type);
      const stopped = isStop ? before.quantity : (before.stopped ?? 0);
      return [type, { quantity, size, ...(quantity === 0 && stopped > 0 && { stopped }) }];
    }),
  );
}

/**
 * The first deploy applies the formation in app.json, with one web dyno by default. Later deploys scale types that the
 * slug no longer declares to 0, and singletons to at most 1.
 */
export function formationAfterDeploy(
  { state, app }: { state: AppState; app: App },
  { processTypes, setup, skipsAppJson, format }: SlugRef,
  user: UserEmail,
): readonly OpDraft[] {
  // The stable release still needs its process types. Promoting the canary adjusts them.
  if (app.canary !== null) return [];
  if (app.formation.size === 0) {
    // The source still runs the app, so the import decides what may run twice.
    if (app.imported !== null && app.imported.stage !== 'done') return [];
    // Its data may not be there yet.
    if (app.copy?.isFinished === false) return [];
    const isPush = skipsAppJson === true && app.setup?.settled !== null;
    const declared = setup && isPush ? pushedFormation(setup, format === 'image') : setup?.formation;
    const asked = { web: { quantity: 1, size: null }, ...declared };
    return Object.entries(asked)
      .filter(([type]) => Object.hasOwn(processTypes, type))
      .map(([type, { quantity, size }]) =>
        scaleDraft(
          state,
          type as ProcessType,
          {
            quantity: Math.min(quantity, QUANTITY_MAX),
            size: parseSize(size ?? '')?.name ?? DEFAULT_SIZE.name,
          },
          user,
        ),
      );
  }
  return [...app.formation.values()].flatMap(({ type, quantity, size }) => {
    const isSingle = app.singletons.get(type) ?? setup?.formation[type]?.singleton === true;
    const most = Object.hasOwn(processTypes, type) ? (isSingle ? 1 : Infinity) : 0;
    const beforeDeploy = { quantity, release: currentRelease(app)?.number ?? 0 };
    return quantity > most ? [scaleDraft(state, type, { quantity: most, size, beforeDeploy }, user)] : [];
  });
}

/** Gives back the dynos that the deploys after this release took away, unless someone has scaled since. */
export function formationOfFallback(
  { state, app }: { state: AppState; app: App },
  { number }: Release,
  user: UserEmail,
): readonly OpDraft[] {
  return [...app.formation.values()].flatMap(({ type, size, beforeDeploy }) =>
    beforeDeploy !== undefined && beforeDeploy.release >= number
      ? scaleDraft(state, type, { quantity: beforeDeploy.quantity, size }, user)
      : [],
  );
}

/**
 * The entries that apply even without a setup. A singleton was written for Kith, and Compose holds an image's dynos at 0
 * until their settings are in place.
 */
export function pushedFormation({ formation }: SlugSetup, isImage: boolean): SlugSetup['formation'] {
  return Object.fromEntries(
    Object.entries(formation).filter(
      ([, { singleton, quantity }]) => singleton === true || (isImage && quantity === 0),
    ),
  );
}

export function restartFormation(
  fold: Fold,
  command: CommandOf<'formation.restart'>,
  { user }: CommandContext,
): readonly OpDraft[] {
  const { state, app } = mustApp(fold, command.app);
  const { process: type, index } = command;
  if (type === null && index !== null) {
    throw new PlatformError(
      'bad_request',
      `Cannot restart dyno ${index} of "${app.name}": no process type given`,
    );
  }
  const entry = type === null ? undefined : app.formation.get(type);
  if (type !== null && entry === undefined) throw noSuchType(app, type);
  if (
    index !== null &&
    (index < 1 || index > (entry?.quantity ?? 0)) &&
    !canaryIndexes(app, type ?? '').includes(index) &&
    !isFollowerIndex(app, type ?? '', index)
  ) {
    throw notFound('dyno', "Couldn't find that dyno.");
  }
  const parents = headsOf(state.restarts.get(restartScope(type, index)));
  return [{ parents, body: { kind: 'formation.restart', app: app.id, type, index, user } }];
}

export function setAutosleep(
  fold: Fold,
  { app: id, after }: CommandOf<'formation.autosleep'>,
): readonly OpDraft[] {
  const { state, app } = mustApp(fold, id);
  if (app.autosleep === after) return [];
  return [{ parents: headsOf(state.autosleep), body: { kind: 'formation.autosleep', app: id, after } }];
}

export function scaleDraft(state: AppState, type: ProcessType, scale: Scale, user: UserEmail): OpDraft {
  const parents = headsOf(state.formation.get(type));
  const before = state.formation.get(type)?.[0]?.value;
  const { size, resumedAt = before?.resumedAt } = scale;
  const sleeps =
    type === 'web' && size === SLEEPING_SIZE && (before?.size !== size || before.sleeps === true);
  return {
    parents,
    body: {
      kind: 'formation.scale',
      app: state.id,
      type,
      ...scale,
      ...(sleeps && { sleeps }),
      ...(resumedAt !== undefined && { resumedAt }),
      user,
    },
  };
}

function entryOf(app: App, type: ProcessType): Scale {
  return app.formation.get(type) ?? { quantity: 0, size: DEFAULT_SIZE.name };
}

function mustDeclaredType(app: App, type: string): ProcessType {
  const slug = currentSlug(app);
  if (slug === null || !Object.hasOwn(slug.processTypes, type)) throw noSuchType(app, type);
  return type as ProcessType;
}

function noSuchType(app: App, type: string): PlatformError {
  return notFound('process_type', `Couldn't find that process type (${type}).`, missingTypeHint(app));
}

export function missingTypeHint(app: App): string {
  if (app.heldBack !== undefined)
    return `A newer release is held back, so the process types are those of ${currentRelease(app)?.label}. See \`kith releases -a ${app.name}\``;
  return currentSlug(app) === null
    ? `"${app.name}" has no process types until its first deploy. Deploy it, then try again`
    : 'Process types are declared in the Procfile of the deployed code';
}

function mustSize(name: string): string {
  const size = parseSize(name);
  if (size === null) {
    const known = DYNO_SIZES.map((each) => each.name.toLowerCase());
    throw new PlatformError('invalid_params', `No such size as ${name}. Use ${known.join(', ')}.`);
  }
  return size.name;
}
