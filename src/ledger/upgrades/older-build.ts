import compareBuild from 'semver/functions/compare-build.js';
import valid from 'semver/functions/valid.js';

/** Compares by version, then by the time after the `+` (see outside/build.ts). False if either name is invalid. */
export function isOlderBuild(build: string = '', other: string = ''): boolean {
  return valid(build) !== null && valid(other) !== null && compareBuild(build, other) < 0;
}
