import { isReservedPath } from '../../lib/limits/mount-paths.ts';
import type { ProcessType } from '../../ids.ts';
import type { App } from '../apps/app-types.ts';
import { RELEASE_TYPE } from '../releases/release-status.ts';
import { slugFor } from '../releases/type-images.ts';
import type { SlugRef } from '../releases/release-types.ts';
import type { Container, ContainerFile, ContainerSettings } from './container-types.ts';
import { mountPaths } from '../volumes/shares.ts';
import type { Privilege } from './privileges.ts';
import { withInheritedNetwork } from './network-mode.ts';

export type ContainerRules = ContainerSettings & {
  /** The image was not made for Kith, so Docker's conventions apply: `EXPOSE`, `STOPSIGNAL` and so on. */
  readonly isPulled: boolean;
  /** The slug's `webPort`, for `web`. */
  readonly webPort?: number;
  readonly mayBeRoot: boolean;
  readonly privileges?: readonly Privilege[];
};

/** Null for a slug, and for an image from a Dockerfile that needs no rules of its own. */
export function containerRulesOf(app: App, type: string, slug: SlugRef): ContainerRules | null {
  if (slug.format !== 'image') return null;
  const isPulled = slugFor(slug, type).origin !== undefined;
  const sources = sourcesOf(app, type, slug);
  const hasSystemMount = mountPaths(app, type).some((path) => isReservedPath(path, 'slug'));
  const webPort = type === 'web' ? slug.webPort : undefined;
  const main = inheritedType(type, slug);
  // The first dyno on a volume fills it from the image, so a command that borrows it must do that by the same rules.
  const followsMain =
    main !== null && mountPaths(app, main).length > 0 && containerRulesOf(app, main, slug) !== null;
  if (!isPulled && webPort === undefined && sources.length === 0 && !hasSystemMount && !followsMain)
    return null;
  const [inherited, own] = sources;
  const privileges = withInheritedNetwork(own, inherited);
  return {
    ...inherited?.settings,
    ...own?.settings,
    isPulled,
    ...(webPort !== undefined && { webPort }),
    mayBeRoot: sources.some(({ mayBeRoot }) => mayBeRoot),
    ...(privileges && { privileges }),
  };
}

export function containerFilesOf(app: App, type: string, slug: SlugRef): ReadonlyMap<string, ContainerFile> {
  return new Map(sourcesOf(app, type, slug).flatMap(({ files }) => [...files]));
}

function sourcesOf(app: App, type: string, slug: SlugRef): readonly Container[] {
  const main = inheritedType(type, slug);
  return (main === null ? [type] : [main, type]).flatMap(
    (name) => app.containers.get(name as ProcessType) ?? [],
  );
}

/** One-off dynos, jobs and the release command start from the settings of the app's main process type. */
function inheritedType(type: string, { processTypes }: SlugRef): string | null {
  const declared = Object.keys(processTypes)
    .filter((name) => name !== RELEASE_TYPE)
    .sort();
  if (declared.includes(type)) return null;
  return declared.includes('web') ? 'web' : (declared[0] ?? null);
}
