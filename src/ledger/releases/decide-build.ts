import { mustApp, mustRelease } from '../apps/decide-app.ts';
import type { CommandContext, CommandOf } from '../command.ts';
import type { Fold } from '../fold-state.ts';
import type { OpDraft } from '../op.ts';
import { headsOf } from '../register.ts';
import { givenField } from '../given.ts';

export function recordBuild(
  fold: Fold,
  command: CommandOf<'build.record'>,
  { user }: CommandContext,
): readonly OpDraft[] {
  const { state, app } = mustApp(fold, command.app);
  const { build, status, commit, buildpacks, output, startedAt } = command;
  const release = command.release === null ? null : mustRelease(app, command.release).op;
  const known = app.builds.get(build);
  if (known?.status === status && known.output === output && known.release === command.release) return [];
  const parents = headsOf(state.builds.get(build));
  return [
    {
      parents: release === null ? parents : [...parents, release],
      body: {
        kind: 'build.record',
        app: app.id,
        build,
        status,
        commit,
        buildpacks,
        output,
        release,
        user,
        startedAt,
        hasRules: true,
        ...givenField(command.given),
      },
    },
  ];
}

/** Records an uploaded slug, so that it can be released. */
export function createSlug(
  fold: Fold,
  { app: id, slug, checksum, given }: CommandOf<'slug.create'>,
  { user }: CommandContext,
): readonly OpDraft[] {
  const { app } = mustApp(fold, id);
  if (slug.upload !== undefined && app.uploads.has(slug.upload)) return [];
  return [
    { parents: [], body: { kind: 'slug.create', app: id, slug, checksum, user, ...givenField(given) } },
  ];
}

export function setVariant(fold: Fold, { app, key, variant }: CommandOf<'variant.set'>): readonly OpDraft[] {
  const { variants } = mustApp(fold, app).app.recent;
  if (variants.some((each) => each.key === key && each.variant.arch === variant.arch)) return [];
  return [{ parents: [], body: { kind: 'variant.set', app, key, variant } }];
}

export function recordVariantAttempt(
  fold: Fold,
  { app, attempt }: CommandOf<'variant.attempt'>,
): readonly OpDraft[] {
  mustApp(fold, app);
  return [{ parents: [attempt.release], body: { kind: 'variant.attempt', app, attempt } }];
}
