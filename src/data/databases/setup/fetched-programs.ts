/*
 * The stack lacks the programs of some servers, because most clusters never need them. Their builds fetch Debian's
 * packages into the slug. Kith repeats that build each week, and releases it only if a package has changed.
 */
import { DAY_MS } from '../../../durations.ts';
import type { App } from '../../../ledger/apps/app-types.ts';
import { choicesOf, isEnforced } from '../../../ledger/cluster/stack-image.ts';
import type { SlugRef } from '../../../ledger/releases/release-types.ts';
import type { View } from '../../../ledger/view.ts';
import { bundledScripts } from '../../../lib/databases/bundled-scripts.ts';
import { markedKind } from '../../../lib/databases/servers.ts';

/** Kith's own scripts are about a tenth of this. */
export const SCRIPTS_BYTES_MAX = 1024 ** 2;
const WEEK_DAYS = 7;

/** Whether the server's release has its programs, so that any host of its architecture can run it. */
export function carriesPrograms(app: App): boolean {
  return markedKind(app)?.isFetched === true && (bundledScripts(app)?.bytes ?? 0) > SCRIPTS_BYTES_MAX;
}

/** Whether a build has added this file of a slug, so that it is not one of the scripts. */
export function isFetchedFile(name: string): boolean {
  return /^(?:\.apt(?:\/|$)|\.profile\.d\/000_apt\.sh$|Aptfile$)/.test(name);
}

/** When the server's packages were last fetched, in wall ms. */
export function fetchedAt({ builds, recent }: App): number {
  const built = recent.latestBuilds.flatMap(({ id }) => builds.get(id) ?? []);
  const last = built.find(({ status }) => status === 'succeeded');
  return last?.createdAt ?? recent.slugs[0]?.hlc.ms ?? 0;
}

/**
 * The wall ms from which the next night should fetch the packages again. Null if the server must stay as it is.
 * A new stack brings that forward, because it has MariaDB's client library, which Debian patches with the server.
 */
export function nextFetchAt(view: View, app: App, slug: SlugRef): number | null {
  const choices = choicesOf(view, app);
  const isOn = view.settings.has('patch-stacks');
  if ((app.stack ?? slug.stack) !== slug.stack || choices.some(({ hold }) => hold !== undefined)) return null;
  const last = fetchedAt(app);
  const stacks = choices.filter((choice) => isEnforced(view, choice) && choice.setAt > last);
  const times = [...stacks.map(({ setAt }) => setAt), ...(isOn ? [last + (WEEK_DAYS - 1) * DAY_MS] : [])];
  if (times.length === 0) return null;
  // A cluster without internet access ends up with one attempt a week.
  const failed = app.recent.latestBuilds
    .flatMap(({ id }) => app.builds.get(id) ?? [])
    .filter(({ createdAt }) => createdAt > last);
  const pauseMs = (Math.min(failed.length, WEEK_DAYS) - 0.5) * DAY_MS;
  return Math.max(Math.min(...times), failed[0] === undefined ? 0 : failed[0].createdAt + pauseMs);
}
