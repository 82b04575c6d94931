/*
 * An app with an Aptfile gets the apt buildpack without listing it. Such an app may have run for years with a file that
 * cannot be installed here, so a failure only warns. Once a build has installed all packages, the app may rely on them,
 * and a failure stops the build.
 */
import type { App } from '../../ledger/apps/app-types.ts';
import { APT_BUILDPACK, lastBuildpacks } from './buildpack-choice.ts';

const DOWNLOAD_MIB_MAX = 200;
/** Packages grow by half in a slug. The rest is a margin. */
const GROWTH = 2;

/** Includes forks of Heroku's buildpack, which have formats of their own. */
export function readsAptfile(buildpack: string): boolean {
  return /(?:^|[/_:-])apt(?:file)?(?:$|[/_.#-])/.test(buildpack);
}

export function reliesOnAptfile(app: Pick<App, 'builds' | 'recent'>): boolean {
  return lastBuildpacks(app).includes(APT_BUILDPACK);
}

/**
 * Limits the downloads, so that an Aptfile that was ignored does not make the slug too large.
 * @param freeBytes what the app's current slug leaves of the limit
 */
export function aptfileMiBMax(isReliedOn: boolean, freeBytes: number): number {
  return Math.min(DOWNLOAD_MIB_MAX, isReliedOn ? Infinity : Math.floor(freeBytes / 1024 ** 2 / GROWTH));
}
