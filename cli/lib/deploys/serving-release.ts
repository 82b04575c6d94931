/* Notes on which release serves. They go to stderr, and their requests never fail a command. */
import { describeUnused } from '../../../src/api/deploys/config-in-use.ts';
import { describeFallback } from '../../../src/api/deploys/describe-fallback.ts';
import type { ReleaseResource } from '../../../src/api/deploys/release.ts';
import { describeWarning } from '../../../src/api/deploys/verdict.ts';
import type { DynoResource } from '../../../src/api/dynos/dyno.ts';
import { describeErrors, hasErrors } from '../../../src/ledger/outcomes/has-errors.ts';
import type { Context } from '../line/context.ts';
import type { Screen } from '../print/screen.ts';
import { newestReleases, releaseName } from './releases.ts';

/** The releases that a warning may be about: the newest, the current one and the canary. */
export function notableReleases(newestFirst: readonly ReleaseResource[]): readonly ReleaseResource[] {
  return newestFirst.filter(({ current, canary }, at) => current || canary || at === 0);
}

export async function newestIfKnown(context: Context): Promise<ReleaseResource | undefined> {
  const [release] = await newestReleases(context.api, await context.appPath(), 1).catch(() => []);
  return release;
}

/** Also tells of a live release that looks broken. */
export function warnOfFailure(screen: Screen, release: ReleaseResource | undefined): void {
  if (release?.warning !== undefined) screen.warn(describeWarning(release).join('\n'));
  if (release?.outcome?.state !== 'failed') return;
  const { app, outcome, fallback, canary } = release;
  const [label, { reason }] = [releaseName(screen, release), outcome];
  if (fallback !== undefined) screen.warn(describeFallback(release).join('\n'));
  else if (hasErrors(outcome))
    screen.warn(describeErrors(app.name, label, reason, canary !== undefined).join('\n'), 'errors');
  else screen.warn(`${label} is not live: ${reason}`);
}

export function warnOfOlderRelease(
  screen: Screen,
  { name, release }: DynoResource,
  newest: ReleaseResource | undefined,
): void {
  if (newest?.outcome?.state !== 'failed' || newest.version <= release.version) return;
  screen.warn(
    `${name} has the code and config vars of v${release.version}, because ${newest.label} failed. See \`kith releases -a APP\``,
  );
}

/** @param keys the vars that the user asked for; by default, all */
export async function warnOfUnusedVars(context: Context, keys?: readonly string[]): Promise<void> {
  const path = `/kith${await context.appPath()}/config-in-use` as const;
  const inUse = await context.api.get(path).catch(() => null);
  if (inUse === null) return;
  const unused = inUse.unused.filter(({ name }) => keys?.includes(name) ?? true);
  if (unused.length > 0)
    context.screen.warn(
      [...describeUnused({ ...inUse, unused }), 'See why: kith releases -a APP'].join('\n'),
    );
}
