import { BUNDLED_BUILDPACKS } from './buildpack-choice.ts';

export type BundledBuildpack = (typeof BUNDLED_BUILDPACKS)[number];

// Root files that identify a web framework. Such apps often also have a package.json for their assets.
const FRAMEWORKS: Partial<Record<BundledBuildpack, RegExp>> = {
  ruby: /^config\.ru$/,
  python: /^manage\.py$/,
  php: /^(?:artisan|symfony\.lock)$/,
};
// Detection starts a sandbox, which may be a container. It is skipped for an app without one of these files.
const NEEDED: Partial<Record<BundledBuildpack, RegExp>> = {
  nodejs: /^package\.json$/,
  python: /^(?:requirements\.txt|pyproject\.toml|(?:setup|manage)\.py|Pipfile|(?:Pipfile|poetry|uv)\.lock)$/,
  go: /^go\.(?:mod|work)$/,
  static: /^(?:static\.json|index\.html|public)$/,
  ruby: /^Gemfile$/,
  php: /^(?:composer\.json|index\.php)$/,
};

/** The bundled buildpacks to try, based on the file names at the app root. */
export type BundledOrder = {
  readonly ask: readonly BundledBuildpack[];
  /** Whether to run `nodejs` before the detected buildpack, if that is a different one. */
  readonly hasScripts: boolean;
};

export function bundledOrder(names: readonly string[]): BundledOrder {
  const has = (pattern: RegExp | undefined): boolean =>
    pattern !== undefined && names.some((name) => pattern.test(name));
  const possible = BUNDLED_BUILDPACKS.filter((name) => NEEDED[name] === undefined || has(NEEDED[name]));
  // A framework file decides the language. Other languages' files may be there only for tooling.
  const framework = possible.find((name) => has(FRAMEWORKS[name]));
  if (framework === undefined) return { ask: possible, hasScripts: false };
  return {
    ask: [framework, ...possible.filter((name) => name !== framework)],
    hasScripts: names.includes('package.json'),
  };
}

/** Whether the app has the file of a web framework of this buildpack's language. */
export function isFramework(buildpack: string, names: readonly string[]): boolean {
  const pattern = Object.entries(FRAMEWORKS).find(([name]) => name === buildpack)?.[1];
  return pattern !== undefined && names.some((name) => pattern.test(name));
}
