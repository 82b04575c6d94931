/* New apps get Docker's behaviour for a Dockerfile. An app that was built before format 18 keeps its builder and port. */
import { PlatformError } from '../../errors.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import type { View } from '../../ledger/view.ts';
import { precedents } from './is-older-app.ts';

/** The `buildpack` of a slug that Kith built from a Dockerfile. */
export const BY_DOCKERFILE = 'Dockerfile';

/** The config var that chooses the builder. */
export const BUILDER_SETTING = 'KITH_BUILDER';

/** `as-needed` is the classic builder, or the host's own BuildKit for a Dockerfile that needs it. */
export type BuilderWish = 'buildkit' | 'classic' | 'as-needed';

export function builderWish(isNew: boolean, setting: string = ''): BuilderWish {
  if (setting === 'buildkit' || setting === 'classic') return setting;
  if (setting === '') return isNew ? 'buildkit' : 'as-needed';
  throw new PlatformError('build_failed', `the config var ${BUILDER_SETTING} must be buildkit or classic`, {
    hint: `To use the default: kith config:unset ${BUILDER_SETTING} -a APP`,
  });
}

export function followsDocker(view: Pick<View, 'apps'>, app: App): boolean {
  const slugs = precedents(
    view,
    app,
    ({ format, buildpack }) => format === 'image' && buildpack === BY_DOCKERFILE,
  ).flat();
  return slugs.length === 0 || slugs.some((slug) => slug.followsDocker === true);
}
