import type { App } from '../../ledger/apps/app-types.ts';
import { withBundledJava } from './java/java-names.ts';

const ADDRESSES = [
  /^(?:https?|git):\/\/(?:www\.)?github\.com\/heroku\/heroku-buildpack-(nodejs|python|go|ruby|php|java|gradle|jvm(?=-common))(?:(?<=jvm)-common)?(?:\.git)?\/?(?:#\S*)?$/i,
  // The registry's other hosts. `bundledBuildpack` knows the usual one.
  /^https:\/\/(?:codon-buildpacks\.s3|buildpack-registry\.s3(?:\.dualstack)?\.us-east-1)\.amazonaws\.com\/buildpacks\/heroku\/(nodejs|python|go|ruby|php|java|gradle|jvm)(?:-common)?\.tgz$/,
];

/** `heroku/nodejs` for an address of that buildpack. Null unless Kith bundles a buildpack for the language. */
export function shortName(address: string): string | null {
  const name = ADDRESSES.map((pattern) => pattern.exec(address)?.[1]).find((found) => found !== undefined);
  return name === undefined ? null : `heroku/${name.toLowerCase()}`;
}

/** Replaces Heroku's own buildpacks with the bundled ones. An app that a download has built keeps downloading it. */
export function withBundled(texts: readonly string[], app: Pick<App, 'builds'>): readonly string[] {
  const wasDownloaded = (name: string): boolean =>
    app.builds
      .values()
      .some(({ status, buildpacks }) => status === 'succeeded' && buildpacks.map(shortName).includes(name));
  const named = texts.map((text) => {
    const name = shortName(text);
    return name === null || wasDownloaded(name) ? text : name;
  });
  return withBundledJava(named, app);
}
