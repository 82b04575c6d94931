import { liveApps } from '../../../api/app.ts';
import type { App } from '../../../ledger/apps/app-types.ts';
import { runningImage } from '../../../ledger/images/running-image.ts';
import { currentSlug } from '../../../ledger/releases/current-release.ts';
import { isNewerRelease } from '../../../ledger/upgrades/older-build.ts';
import type { View } from '../../../ledger/view.ts';
import { isKithServer } from '../../../lib/databases/servers.ts';
import { parseImageName } from '../../../lib/names/image-name.ts';
import { hasEnded, KNOWN_PAST } from '../../../lib/support/end-dates.ts';
import { stackKey, STACKS } from '../../../stacks.ts';
import type { OldPart } from '../kinds/age.ts';
import type { Examination, Problem } from '../problem-types.ts';
import { problem } from '../problem.ts';
import { liveFacts, type AgeSight, type OwnSight } from '../sight.ts';
import { DAY_MS } from '../../../durations.ts';
import { carriesPrograms, fetchedAt } from '../../../data/databases/setup/fetched-programs.ts';

const YEAR_MS = 365 * DAY_MS;
const NEW_CLUSTER_MS = 30 * DAY_MS;
/** Eight weekly updates. */
const STACK_MS_MAX = 60 * DAY_MS;
/** A time outside these bounds comes from a wrong clock, or from a build that hides its date. */
const PLAUSIBLE = { from: Date.UTC(2020, 0), to: KNOWN_PAST + 20 * YEAR_MS };

export function oldSoftware(sight: OwnSight, examinations: readonly Examination[]): readonly Problem[] {
  const { view, statuses, ages } = sight;
  if (ages === undefined) return [];
  // As for `clock_wrong`, the median clock counts. Of two, that is the earlier one.
  const offsets = examinations.map(({ aheadMs }) => aheadMs).sort((a, b) => a - b);
  const now = sight.now + (offsets[Math.floor((offsets.length - 1) / 2)] ?? 0);
  const isAging = hasAged(view, now);
  const apps = liveApps(view).toSorted((a, b) => (a.name < b.name ? -1 : 1));
  const builtAt = Math.max(...liveFacts(statuses).map(({ version }) => buildTimeOf(version)));
  const parts: OldPart[] = isAging ? [...oldStacks(sight, apps, now), ...oldPackages(apps, now)] : [];
  const latest = ages.latestKith ?? '';
  if (isNewerRelease(latest, liveFacts(statuses))) parts.push({ tag: 'release', version: latest });
  else if (isAging && isPlausible(builtAt) && now - builtAt > YEAR_MS)
    parts.push({ tag: 'kith', day: dayOf(builtAt) });
  for (const app of apps)
    for (const used of ages.languagesOf(app))
      if (hasEnded(used.name, used.version, isAging ? Math.max(now, KNOWN_PAST) : KNOWN_PAST))
        parts.push({ tag: 'language', app: app.name, ...used });
  if (isAging) parts.push(...apps.flatMap((app) => [...oldImage(app, ages, now)]));
  if (parts.length === 0) return [];
  const today = dayOf(isAging ? now : KNOWN_PAST);
  return [{ ...problem('software_old', { today, parts }), isMuted: !isAging || !ages.isComplete }];
}

/** Whether dates count. They do not with a wrong clock, or in the first month, when the user has just chosen everything. */
export function hasAged({ members }: View, now: number): boolean {
  return isPlausible(now) && members.values().some(({ since }) => Math.abs(now - since.ms) > NEW_CLUSTER_MS);
}

function* oldStacks({ view, statuses }: OwnSight, apps: readonly App[], now: number): Generator<OldPart> {
  const hosts = liveFacts(statuses).filter(({ runtime }) => runtime === 'docker');
  for (const spec of STACKS) {
    const { name } = spec;
    const users = apps.filter(
      (app) => currentSlug(app)?.stack === name && currentSlug(app)?.format !== 'image',
    );
    if (users.length === 0 || hosts.length === 0) continue;
    const freshAt = Math.min(
      ...hosts
        .flatMap(({ arch }) => view.stacks.get(stackKey(arch, spec)) ?? [])
        .map(({ setAt, checkedAt = 0 }) =>
          Math.max(...[setAt, checkedAt].filter((at) => at < now + STACK_MS_MAX)),
        )
        .filter(isPlausible),
    );
    if (now - freshAt > STACK_MS_MAX) yield { tag: 'stack', name, day: dayOf(freshAt) };
    if (hasEnded('Debian', spec.debian, now))
      for (const app of users) yield { tag: 'ended-stack', name, app: app.name, isServer: isKithServer(app) };
  }
}

function* oldPackages(apps: readonly App[], now: number): Generator<OldPart> {
  for (const app of apps.filter(carriesPrograms)) {
    const at = fetchedAt(app);
    if (isPlausible(at) && now - at > STACK_MS_MAX) yield { tag: 'packages', app: app.name, day: dayOf(at) };
  }
}

function* oldImage(app: App, ages: AgeSight, now: number): Generator<OldPart> {
  const origin = runningImage(app)?.origin;
  if (origin === undefined) return;
  const { repository, reference } = parseImageName(origin.image);
  const { status, gone } = ages.newsOf(app);
  const named = { app: app.name, image: origin.image };
  const builtAt = Date.parse(origin.built ?? '');
  const isAutomatic = app.imageUpdates?.isAutomatic === true && app.imageUpdates.image === origin.image;
  if (status === 'held' || (status === 'available' && !isAutomatic)) yield { tag: 'update', app: app.name };
  if (hasEnded(repository, reference, now)) yield { tag: 'ended-tag', ...named };
  else if (gone === true) yield { tag: 'gone-tag', ...named };
  else if (status === 'current' && isPlausible(builtAt) && now - builtAt > YEAR_MS)
    yield { tag: 'still-tag', ...named };
}

/** Reads a name from `buildOf`. Returns 0 if it has no time. */
function buildTimeOf(version: string): number {
  const [, year, month, day] = /\+(\d{4})(\d\d)(\d\d)/.exec(version) ?? [];
  return Date.UTC(Number(year), Number(month) - 1, Number(day)) || 0;
}

function isPlausible(ms: number): boolean {
  return ms > PLAUSIBLE.from && ms < PLAUSIBLE.to;
}

function dayOf(ms: number): string {
  return new Date(ms).toISOString().slice(0, 10);
}
