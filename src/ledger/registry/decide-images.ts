import { notFound, type PlatformError } from '../../errors.ts';
import { mustApp } from '../apps/decide-app.ts';
import { isBehind } from '../outcomes/fallback.ts';
import type { CommandContext, CommandOf } from '../command.ts';
import type { Fold } from '../fold-state.ts';
import type { OpDraft } from '../op.ts';
import { deploy } from '../releases/decide-release.ts';
import { CONTAINER_STACK } from '../../stacks.ts';
import { snapshotOfHeads } from '../releases/fold-release.ts';
import { RELEASE_TYPE } from '../releases/release-status.ts';
import type { SlugImage, SlugRef } from '../releases/release-types.ts';
import { imageOf, PER_TYPE_ARCH, slugFor, slugKey } from '../releases/type-images.ts';
import type { ImageChange } from './registry-types.ts';

type Types = ReadonlyMap<string, NonNullable<ImageChange['to']>>;

/**
 * Releases images for some process types and keeps the other types, unless a buildpack made them. The app's home peer
 * combines them, so that parallel releases of different types do not undo each other. Across a split, images are not mixed:
 * one side's release wins for all types.
 */
export function releaseImages(
  fold: Fold,
  command: CommandOf<'registry.release'>,
  by: CommandContext,
): readonly OpDraft[] {
  const { state, app } = mustApp(fold, command.app);
  const { slug: latest } = snapshotOfHeads(state.releases);
  const base = latest?.format === 'image' ? latest : null;
  const types = new Map(base === null ? [] : typesOf(base));
  for (const { type, to } of command.changes) {
    if (to !== null) types.set(type, to);
    else if (!types.delete(type)) throw noImage(app.name, type);
  }
  const main = mainImage(types) ?? (base === null ? null : imageOf(slugFor(base, 'web')));
  if (main === null) return [];
  const slug = combine(main, types, base);
  if (base !== null && slugKey(slug) === slugKey(base) && !isBehind(app)) return [];
  return deploy(
    fold,
    { type: 'release.deploy', app: app.id, slug, description: describe(command.changes) },
    by,
  );
}

function typesOf(slug: SlugRef): Types {
  const checks = new Map(Object.entries(slug.imageChecks ?? {}));
  return new Map(
    Object.entries(slug.processTypes).map(([type, command]) => {
      const check = checks.get(type);
      return [
        type,
        { image: imageOf(slugFor(slug, type)), command, ...(check === undefined ? {} : { check }) },
      ];
    }),
  );
}

/** The image for one-off dynos that name no process type. */
function mainImage(types: Types): SlugImage | undefined {
  const [first = RELEASE_TYPE] = [...types.keys()].filter((type) => type !== RELEASE_TYPE).sort();
  return (types.get('web') ?? types.get(first))?.image;
}

/** An `origin` stays with its process type. On the slug, it would let an automatic update replace all images. */
function combine({ origin: _origin, ...main }: SlugImage, types: Types, base: SlugRef | null): SlugRef {
  const all = [...types];
  const isOne = all.every(([, { image }]) => image.id === main.id && image.origin === undefined);
  return {
    ...main,
    ...(base?.setup === undefined ? {} : { setup: base.setup }),
    ...(base?.jobs === undefined ? {} : { jobs: base.jobs }),
    ...(base?.checks === undefined ? {} : { checks: base.checks }),
    ...(base?.webPort !== undefined && types.get('web')?.image.id === base.id && { webPort: base.webPort }),
    imageChecks: Object.fromEntries(
      all.flatMap(([type, { check }]) => (check === undefined ? [] : [[type, check]])),
    ),
    arch: isOne ? main.arch : PER_TYPE_ARCH,
    images: isOne ? {} : Object.fromEntries(all.map(([type, { image }]) => [type, image])),
    processTypes: Object.fromEntries(all.map(([type, { command }]) => [type, command])),
    stack: CONTAINER_STACK,
    format: 'image',
    commit: null,
    buildpack: null,
    source: null,
  };
}

/** `Deployed web (0b0e75c1d2e3), worker (9f86d081884c)`, or `Removed clock`. */
function describe(changes: readonly ImageChange[]): string {
  const deployed = changes.flatMap(({ type, to }) =>
    to === null ? [] : `${type} (${to.image.id.slice(0, 12)})`,
  );
  const removed = changes.flatMap(({ type, to }) => (to === null ? type : []));
  return Object.entries({ Deployed: deployed, Removed: removed })
    .flatMap(([verb, types]) => (types.length === 0 ? [] : `${verb} ${types.join(', ')}`))
    .join('. ');
}

function noImage(app: string, type: string): PlatformError {
  return notFound(
    'process_type',
    `"${app}" has no process type "${type}" that runs an image`,
    'List the process types with `kith ps:scale -a APP`',
  );
}
