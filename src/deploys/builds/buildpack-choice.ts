/*
 * To add a bundled buildpack:
 *
 * 1. Create a folder in buildpacks/ with `bin/detect`, `bin/compile` and `bin/release`. Shared helpers are in
 *    buildpacks/lib/output.sh.
 * 2. Add its name to BUNDLED_BUILDPACKS, in detection order. If a web framework's files should take precedence over that
 *    order, list them in src/deploys/builds/bundled-order.ts.
 * 3. Put a large runtime in a layer that apps share. `bin/layers BUILD CACHE ENV` prints `.kith/NAME KEY`, and
 *    `bin/make-layer KEY DIR CACHE` fills DIR. The key alone must determine the content, because layers are cached by
 *    key and built without access to the app. See buildpacks/nodejs/bin/layers for an example.
 * 4. If other apps often carry the language's files, list it in src/deploys/builds/start-needs.ts and add `bin/check BUILD`, which
 *    fails if a build cannot begin. Kith then skips the buildpack for apps that can run without it.
 */
import { PlatformError } from '../../errors.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { shownUrl } from '../../lib/names/secret-url.ts';
import { isHerokuJava, JAVA_BUILDPACKS } from './java/java-names.ts';

/** Where a buildpack comes from. */
export type BuildpackSource =
  /** Ships with Kith. */
  | { readonly tag: 'bundled'; readonly name: string }
  /** A folder on the build host. */
  | { readonly tag: 'folder'; readonly path: string }
  | { readonly tag: 'git'; readonly url: string; readonly ref: string | null }
  | { readonly tag: 'tar'; readonly url: string };

/** In detection order. Those for Java have their own rules, in src/deploys/builds/java/java-choice.ts. */
export const BUNDLED_BUILDPACKS = [
  'nodejs',
  'python',
  'go',
  'ruby',
  'php',
  'deno',
  'static',
  'procfile',
] as const;

/** The hint for an unknown buildpack name. */
export const BUILDPACK_NAMES = `Available buildpacks: ${[...BUNDLED_BUILDPACKS, ...JAVA_BUILDPACKS].join(', ')}, and Heroku's heroku/clojure, heroku/dotnet and heroku/scala. For others, use a git or tar URL`;

/** `heroku/nodejs`, `kith/nodejs`, `urn:buildpack:heroku/nodejs` and `nodejs` all mean the bundled buildpack. */
const BUNDLED = /^(?:urn:buildpack:)?(?:(?:heroku|kith)\/)?([a-z][a-z0-9-]*)$/;

/**
 * Heroku's buildpacks for languages without a bundled one, and for the apps that `withBundledJava` leaves alone.
 * https://devcenter.heroku.com/articles/buildpacks#classic-buildpacks
 */
const CLASSIC = /^(?:urn:buildpack:)?heroku\/(clojure|dotnet|gradle|java|scala)$/;

/** Names in Heroku's registry, as `heroku buildpacks` shows them: `heroku-community/cli`. */
const REGISTERED =
  /^(?:urn:buildpack:)?(heroku\/(?:chrome-for-testing|google-chrome|jvm|metrics|pgbouncer)|(?!heroku\/|kith\/)[a-z0-9][a-z0-9-]*\/[a-z0-9][a-z0-9-]*)$/;
/** The registry's download URL. Apps from Heroku may also refer to bundled buildpacks this way. */
const REGISTRY = 'https://buildpack-registry.s3.amazonaws.com/buildpacks/';

/** Bundled, but not a language. */
export const APT_BUILDPACK = 'heroku-community/apt';
const APT =
  /^(?:(?:urn:buildpack:)?(?:heroku-community\/|heroku\/|kith\/)?apt|https:\/\/github\.com\/heroku\/heroku-buildpack-apt(?:\.git)?)$/;

/** Whether `text` is a recognized buildpack name, as opposed to a path or URL. */
export function isBuildpackName(text: string): boolean {
  return bundledBuildpack(text) !== null || CLASSIC.test(text) || REGISTERED.test(text);
}

/** The bundled buildpack that `text` refers to, if any. */
export function bundledBuildpack(text: string): string | null {
  const own = text.startsWith(REGISTRY) ? text.slice(REGISTRY.length).replace(/\.tgz$/, '') : text;
  if (APT.test(own)) return 'apt';
  const named = BUNDLED.exec(own)?.[1] ?? '';
  if (JAVA_BUILDPACKS.some((name) => name === named)) return isHerokuJava(text) ? null : named;
  return (BUNDLED_BUILDPACKS as readonly string[]).includes(named) ? named : null;
}

/** The buildpacks of the app's last successful build. */
export function lastBuildpacks({ builds, recent }: Pick<App, 'builds' | 'recent'>): readonly string[] {
  const last = recent.latestBuilds
    .values()
    .map(({ id }) => builds.get(id))
    .find((build) => build?.status === 'succeeded');
  return last?.buildpacks ?? [];
}

/** Sources that use the build host's files or SSH keys. */
const OF_THE_HOST = /^(?:\/|file:|ssh:|[\w.-]+@[\w.-]+:)/i;

/**
 * Rejects buildpacks that use the build host's files or SSH keys, which only cluster admins may set.
 * @param known the app's current buildpacks, which are always allowed
 * @throws PlatformError `forbidden`
 */
export function mustBeOpenToAll(buildpacks: readonly string[], known: readonly string[]): void {
  const wrong = buildpacks.find((text) => OF_THE_HOST.test(text) && !known.includes(text));
  if (wrong === undefined) return;
  throw new PlatformError(
    'forbidden',
    `Only an admin of the cluster may set the buildpack "${shownUrl(wrong)}": it is read with the build host's permissions`,
    {
      hint: 'Use an https or git URL, or ask an admin to run `kith buildpacks:set BUILDPACK -a APP` for the app. After that, app.json and BUILDPACK_URL can use it too',
    },
  );
}

/**
 * Parses a buildpack name, an absolute path, a git URL (`#ref` selects a branch, tag or commit), or the URL of a
 * `.tgz`, `.tar.gz` or `.tar`.
 * @throws PlatformError `build_failed` for anything else
 */
export function parseBuildpack(text: string): BuildpackSource {
  const own = bundledBuildpack(text);
  if (own !== null) return { tag: 'bundled', name: own };
  const classic = CLASSIC.exec(text)?.[1];
  if (classic !== undefined)
    return { tag: 'git', url: `https://github.com/heroku/heroku-buildpack-${classic}`, ref: null };
  const registered = REGISTERED.exec(text)?.[1];
  if (registered !== undefined) return { tag: 'tar', url: `${REGISTRY}${registered}.tgz` };
  if (BUNDLED.test(text)) {
    throw new PlatformError('build_failed', `Unknown buildpack "${text}"`, {
      hint: BUILDPACK_NAMES,
    });
  }
  if (text.startsWith('/')) return { tag: 'folder', path: text };
  if (/^https?:\/\/\S+\.(?:tgz|tar\.gz|tar)(?:\?\S*)?$/.test(text)) return { tag: 'tar', url: text };
  const git = /^((?:https?|git|ssh|file):\/\/[^\s#]+|[\w.-]+@[\w.-]+:[^\s#]+)(?:#([^\s#-][^\s#]*))?$/.exec(
    text,
  );
  if (git?.[1] !== undefined) return { tag: 'git', url: git[1], ref: git[2] ?? null };
  throw new PlatformError('build_failed', `Invalid buildpack "${shownUrl(text)}"`, {
    hint: 'Use a name (nodejs), an absolute path, a git URL or the URL of a .tgz',
  });
}
