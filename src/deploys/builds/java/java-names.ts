import type { App } from '../../../ledger/apps/app-types.ts';

/** `jvm` adds only a JDK. */
export const JAVA_BUILDPACKS = ['java', 'gradle', 'jvm'] as const;

const OF_HEROKU =
  /^(?:urn:buildpack:|https:\/\/buildpack-registry\.s3\.amazonaws\.com\/buildpacks\/)?heroku\/(java|gradle|jvm)(?:\.tgz)?$/;

export function isHerokuJava(text: string): boolean {
  return OF_HEROKU.test(text);
}

/**
 * Replaces Heroku's names with those of the bundled buildpacks, which the build then records. An app whose last
 * build used Heroku's own buildpacks keeps them.
 */
export function withBundledJava(texts: readonly string[], app: Pick<App, 'builds'>): readonly string[] {
  if (!texts.some(isHerokuJava)) return texts;
  const keepsHerokus = app.builds
    .values()
    .some(({ status, buildpacks }) => status === 'succeeded' && buildpacks.some(isHerokuJava));
  return keepsHerokus ? texts : texts.map((text) => text.replace(OF_HEROKU, 'kith/$1'));
}
