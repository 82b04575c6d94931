/* Notes on which release serves. They go to stderr, and their requests never fail a command. */
import { describeUnused } from '../../../src/api/deploys/config-in-use.ts';
import { describeFallback } from '../../../src/api/deploys/describe-fallback.ts';
import type { ReleaseResource } from '../../../src/api/deploys/release.ts';
import type { DynoResource } from '../../../src/api/dynos/dyno.ts';
import { describeErrors, hasErrors } from '../../../src/outcomes/records/has-errors.ts';
import type { Context } from '../line/context.ts';
import type { Screen } from '../print/screen.ts';
import { newestReleases, releaseName } from './releases.ts';

export async function newestIfKnown(context: Context): Promise<ReleaseResource | undefined> {
  const [release] = await newestReleases(context.api, await context.appPath(), 1).catch(() => []);
  return release;
}

export function warnOfFailure(screen: Screen, release: ReleaseResource | undefined): void {
  if (release?.outcome?.state !== 'failed') return;
  const { app, outcome, fallback, canary } = release;
  const [label, { reason }] = [releaseName(screen, release), outcome];
  if (fallback !== undefined) screen.warn(describeFallback(release).join('\n'));
  else if (hasErrors(outcome))
    screen.warn(describeErrors(app.name, label, reason, canary !== undefined).join('\n'));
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

/** A config change has the code of the release before it, even if that has failed. @param releases newest first */
export function warnOfFailedCode(screen: Screen, [made, ...earlier]: readonly ReleaseResource[]): void {
  if (made?.fallback === undefined) return;
  const { label, slug, fallback, outcome } = made;
  // The values were already set, so Kith made no release.
  if (outcome?.state === 'failed') {
    screen.warn(`The changes since ${fallback.label} are not in use yet`);
    return warnOfFailure(screen, made);
  }
  const deploy = earlier.find((each) => each.inherits_code !== true);
  if (made.inherits_code === true && deploy?.status === 'failed' && deploy.slug?.id !== slug?.id)
    screen.warn(
      `${label} keeps the former code, because the release command of ${deploy.label} failed\n` +
        `To try the new code with this change: kith releases:retry ${deploy.label} -a APP`,
    );
  const failed = earlier.find(
    (each) =>
      each.version > fallback.version && each.outcome?.state === 'failed' && each.slug?.id === slug?.id,
  );
  if (failed === undefined) return;
  screen.warn(
    `${label} builds on ${failed.label}, which failed. This change is in use only once ${label} is live\n` +
      'To check: kith releases -a APP',
  );
}
