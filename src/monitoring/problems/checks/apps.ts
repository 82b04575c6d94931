import { isInTouch } from '../../../deploys/images/may-update.ts';
import { isHeldByJob } from '../../../ledger/restore-points/points.ts';
import { liveApps } from '../../../api/app.ts';
import { slotDyno } from '../../../api/dynos/slot-dyno.ts';
import { peerRef } from '../../../api/peer-names.ts';
import { hostCount } from '../../../api/survival/live-copy.ts';
import type { PeerFacts } from '../../../facts.ts';
import { parseSlotKey, type DynoId, type SlotKey } from '../../../ids.ts';
import type { PeerStatus } from '../../../interfaces/local-peer.ts';
import { describeRun } from '../../../dynos/jobs/describe-run.ts';
import { latestResult } from '../../../dynos/jobs/history.ts';
import { stuckRun } from '../../../dynos/jobs/stuck-run.ts';
import type { App } from '../../../ledger/apps/app-types.ts';
import { isSingleton, quantityOf } from '../../../ledger/apps/placement-rules.ts';
import { jobsOf, runsWithoutItsJobs } from '../../../ledger/jobs/jobs-of.ts';
import type { View } from '../../../ledger/view.ts';
import { mountedBy } from '../../../ledger/volumes/shares.ts';
import type { Volume } from '../../../ledger/volumes/volume-types.ts';
import { CRASHES_FORGIVEN_MS } from '../../../lib/limits/crashes.ts';
import { NORMAL_WAIT_MS_MAX } from '../../../lib/limits/lease-waits.ts';
import { processHealth } from '../../metrics/process-health.ts';
import type { Unplaced } from '../../../dynos/placement/types.ts';
import { DOWN_MS, EXPECTED_MS, REPAIR_MS } from '../alarm-rules.ts';
import { hadOutage } from '../host-effects.ts';
import type { NamedDyno } from '../kinds/apps.ts';
import type { Problem } from '../problem-types.ts';
import { problem } from '../problem.ts';
import { liveFacts, stillRuns, whyCutOff, type OwnSight } from '../sight.ts';
import { jobName } from '../../../lib/text/job-name.ts';
import { isTestDyno } from '../../../lib/names/test-dyno.ts';
import { withoutTestDynos } from '../../../lib/reports/dynos-by-app.ts';
import type { AppId } from '../../../ids.ts';
import type { ErrorSpell } from '../../metrics/error-spell.ts';
import { openErrorIncident } from '../watched-subjects.ts';

const SLOW_START_MS = 60_000;
const ERRORS_COUNT_MS = 3_600_000;

/** A peer may report 100 problems in all. */
const PER_KIND_MAX = 10;

export function* appOutages(
  { view, statuses, runsOf, errorRates, now, looks }: OwnSight,
  app: App,
): Generator<Problem> {
  const { id, name } = app;
  for (const { type, wanted, up, dynos } of processHealth(app, statuses)) {
    if (app.maintenance || wanted === 0 || up > 0) continue;
    const isExpected =
      (isHeldByJob(app) && isInTouch(view, app, statuses)) ||
      dynos.some(({ phase, crashes }) => phase !== 'crashed' && crashes === 0) ||
      mountedBy(view, app, type).some(({ volume }) => volume && isMoving(volume, now));
    const isVisited = type === 'web' || app.published.values().some((port) => port.type === type);
    const isMissed = isVisited && !statuses.some(({ peer }) => stillRuns(looks, peer, id));
    yield problem('app_down', { app: name, type, process: `${id}/${type}`, isExpected, isMissed });
  }
  if (runsWithoutItsJobs(app)) yield problem('jobs_left_paused', { app: name });
  for (const job of jobsOf(app)) {
    const stuck = stuckRun(job, runsOf(job.id));
    if (stuck !== null)
      yield problem('job_stuck', {
        ...stuck,
        app: name,
        appId: id,
        id: job.id,
        name: jobName(job),
        type: job.type,
      });
    const last = latestResult(runsOf(job.id));
    if (last === undefined || last.state === 'succeeded') continue;
    const why = describeRun(job, last);
    yield problem('job_failed', { app: name, appId: id, id: job.id, name: jobName(job), why });
  }
  const rate = errorRates.get(id);
  const spell = rate?.spell?.isOver === false ? rate.spell : undefined;
  if (rate?.tag !== 'failing') {
    if (spell !== undefined) yield* spellProblems(app, spell);
    return;
  }
  const found = problem('app_errors', {
    ...rate,
    spell,
    app: name,
    id,
    worsened: worsening(view, id, spell, now),
  });
  // The errors of an outage remain an app's latest answers until someone visits it again.
  yield hadOutage(view, now - ERRORS_COUNT_MS, now)
    ? {
        ...found,
        holdMs: 2 * REPAIR_MS,
        isMuted: rate.isPaused === true,
        ...(rate.isPaused && { hurts_visitors: undefined }),
      }
    : found;
}

function* spellProblems({ id, name }: App, spell: ErrorSpell): Generator<Problem> {
  const given = { app: name, id, spell };
  if (spell.feels !== undefined)
    yield problem(spell.feels.tag === 'slow' ? 'app_slow' : 'page_broken', given);
  else if (spell.isGrave === true) yield problem('app_errors', { ...spell, ...given });
  else if (spell.isAcute) yield problem('requests_failing', given);
}

/** Names the incident if the whole app began to fail long after it. A page that stays broken must not hide that. */
function worsening(view: View, app: AppId, spell: ErrorSpell | undefined, now: number): string | undefined {
  const from = openErrorIncident(view, app)?.latestFrom ?? now;
  return spell !== undefined && now - from - (spell.to - spell.from) > EXPECTED_MS ? String(from) : undefined;
}

/** Includes the time that its dynos need to follow it. */
function isMoving({ hold, ready, handover }: Volume, now: number): boolean {
  return hold !== null || !ready || (handover !== undefined && Math.abs(now - handover.at) < DOWN_MS);
}

/** Reports crashing dynos with their last exit, and dynos that cannot be placed for another reason. */
export function dynoProblems(
  view: View,
  statuses: readonly PeerStatus[],
  unplaced: readonly Unplaced[],
  now: number,
  looks?: OwnSight['looks'],
): readonly Problem[] {
  const live = liveFacts(statuses).map(withoutTestDynos);
  const crashing = new Map(live.flatMap((facts) => [...crashesAt(view, facts, now)]));
  const moved = new Map(
    live.flatMap((facts) => movedFrom(view, facts)).filter(([slot]) => !crashing.has(slot)),
  );
  return [
    ...crashing.values(),
    ...moved.values(),
    ...live.flatMap((facts) => [...unreadyDynos(view, facts)]),
    ...unplaced
      .filter(({ slot }) => !crashing.has(slot))
      .map((each) =>
        unplacedProblem(view, live, each, { isCutOff: whyCutOff(statuses) !== null, looks }, now),
      ),
    ...liveApps(view).flatMap((app) => fragileSingletons(view, app)),
  ];
}

/** Reports dynos that take long to come up. Each peer checks its own, because `since` is by its clock. */
export function slowStarts(view: View, { name, dynos, waits }: PeerFacts, now: number): readonly Problem[] {
  return dynos
    .filter(
      ({ phase, since }) => (phase === 'fetching' || phase === 'starting') && now - since > SLOW_START_MS,
    )
    .filter((dyno) => waits?.[dyno.slot] === undefined && !isTestDyno(dyno))
    .slice(0, PER_KIND_MAX)
    .map(({ slot, phase, since }) => {
      const [isFetching, seconds] = [phase === 'fetching', Math.round((now - since) / 1_000)];
      return problem('dyno_slow_start', { ...namedDyno(view, slot), host: name, isFetching, seconds });
    });
}

/** Only a dyno's own host can see its processes. */
export function frozenDynos(
  view: View,
  { name: host, dynos }: PeerFacts,
  stoppedIn: (dyno: DynoId) => { readonly pid: number; readonly program: string } | null,
): readonly Problem[] {
  return dynos
    .flatMap((each) => {
      const stopped = isTestDyno(each) ? null : stoppedIn(each.dyno);
      return stopped === null
        ? []
        : problem('dyno_frozen', { ...namedDyno(view, each.slot), host, ...stopped });
    })
    .slice(0, PER_KIND_MAX);
}

/** Warns about the app's singletons if the cluster has exactly two hosts. */
export function fragileSingletons(view: View, app: App): readonly Problem[] {
  return [...app.formation.keys()]
    .filter((type) => isSingleton(app, type) && quantityOf(app, type) > 0 && hostCount(view) === 2)
    .map((type) => problem('singleton_needs_both_hosts', { app: app.name, type }));
}

/**
 * Ignores a single crash that a restart fixed. Reports a dyno that is down or has crashed repeatedly, until it has
 * stayed up for `CRASHES_FORGIVEN_MS`.
 */
function* crashesAt(
  view: View,
  { peer, dynos, ends }: PeerFacts,
  now: number,
): Generator<[SlotKey, Problem]> {
  for (const { slot, crashes, phase, since } of dynos) {
    const isForgiven = crashes <= 1 || (phase === 'up' && now - since >= CRASHES_FORGIVEN_MS);
    if (phase !== 'crashed' && isForgiven) continue;
    const host = peerRef(view, peer).name;
    yield [slot, problem('dyno_crashing', { ...namedDyno(view, slot), host, crashes, end: ends?.[slot] })];
  }
}

/**
 * The next host counts crashes from zero. Without this, a dyno that crashes everywhere would look healthy after each
 * move, and never cause an alarm. See `src/dynos/placement/resting.ts`.
 */
function movedFrom(view: View, { peer, shy, dynos }: PeerFacts): readonly [SlotKey, Problem][] {
  return shy
    .filter((slot) => !isTestDyno(parseSlotKey(slot)) && !dynos.some((dyno) => dyno.slot === slot))
    .map((slot) => [
      slot,
      problem('dyno_crashing', {
        ...namedDyno(view, slot),
        host: peerRef(view, peer).name,
        crashes: 'moved',
      }),
    ]);
}

function* unreadyDynos(
  view: View,
  { name: host, dynos, checkProblems, slugWaits }: PeerFacts,
): Generator<Problem> {
  for (const { slot, dyno, excuse } of dynos) {
    const [check, slug = ''] = [checkProblems?.[dyno], slugWaits?.[dyno]];
    if (check !== undefined)
      yield problem('health_check_failing', { ...namedDyno(view, slot), host, why: check, excuse });
    if (slug !== '') yield problem('release_not_fetched', { ...namedDyno(view, slot), host, why: slug });
  }
}

function unplacedProblem(
  view: View,
  live: readonly PeerFacts[],
  { slot, tag, reason, peers }: Unplaced,
  { isCutOff, looks }: { readonly isCutOff: boolean; readonly looks: OwnSight['looks'] },
  now: number,
): Problem {
  const isOverdue =
    tag === 'normal-wait' &&
    !live.some(({ dynos }) =>
      dynos.some((dyno) => dyno.slot === slot && now - dyno.since < NORMAL_WAIT_MS_MAX),
    );
  // The finding of a silent host has the next step, so this one must not offer another.
  const silent = peers.find(
    (peer) => view.members.get(peer)?.state === 'member' && !live.some((each) => each.peer === peer),
  );
  return problem('dyno_unplaced', {
    ...namedDyno(view, slot),
    type: parseSlotKey(slot).type,
    isFollower: slotDyno(view, slot).isFollower,
    ...(silent !== undefined &&
      stillRuns(looks, silent, parseSlotKey(slot).app) && { runsOn: peerRef(view, silent).name }),
    tag: isOverdue ? 'lease' : tag,
    isCutOff: isCutOff && (tag === 'lease' || (tag === 'volume' && silent !== undefined)),
    reason:
      tag === 'volume' && silent !== undefined
        ? `Waiting for its volume on "${peerRef(view, silent).name}", which is not reachable`
        : reason,
    hosts: peers.map((peer) => peerRef(view, peer).name),
  });
}

function namedDyno(view: View, slot: SlotKey): NamedDyno {
  const { app, type, index } = slotDyno(view, slot);
  return { dyno: `${type}.${index}`, app: view.apps.get(app)?.name ?? app, process: `${app}/${type}` };
}
