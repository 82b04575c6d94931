import type { App } from '../../ledger/apps/app-types.ts';
import type { Release } from '../../ledger/releases/release-types.ts';
import type { DynoResource } from '../dynos/dyno.ts';
import { startLimitMs } from '../../ledger/health-checks/start-limit.ts';
import { checksOf } from '../../ledger/health-checks/checks-of.ts';
import { describeCanary } from './describe-canary.ts';
import { canaryResource } from './traffic.ts';
import { wantedFormation } from '../../ledger/outcomes/outcome-of.ts';
import { checkFailure, describeCrash } from '../../outcomes/judge/hopeless-dynos.ts';
import type { ProcessType } from '../../ids.ts';
import { describeVerdict, OUTCOME_MS_MAX, type Verdict } from './verdict.ts';
import { BOOT_TIMEOUT_MS, slugTimeoutsOf } from '../../ledger/containers/slug-timeouts.ts';
import type { ReleaseResource } from './release.ts';
import { describeDelay } from '../../lib/limits/start-delay.ts';

/** Fetching the slug comes before the time that a dyno has to listen on $PORT. */
const FETCH_MS = 15_000;
/** The longest extra wait for health checks. The release goes on after that. */
const CHECKS_MS_MAX = 300_000;
/** How long to wait before reporting that no peer has room, or explaining a slow start. */
export const PATIENCE_MS = 10_000;

/** Lines to show the deploying user about a release's first dynos, and whether the report is final. */
export type LaunchNews = { readonly isOver: boolean; readonly lines: readonly string[] };

type LaunchedDyno = DynoResource & { readonly port?: number | null };

/**
 * Words a release's outcome for a push, and explains the wait for it. Only a push that can fail waits as long as the
 * judging peer.
 * @param dynos all of the app's dynos
 * @param unplaced a message for each dyno that no peer can run
 * @param passedMs time since the release
 * @param delayedMs how much of that time its dynos have waited for a busy host
 */
export function lookAtLaunch(
  app: App,
  release: Release,
  verdict: Verdict,
  dynos: readonly LaunchedDyno[],
  unplaced: readonly string[],
  passedMs: number,
  delayedMs: number = 0,
): LaunchNews {
  const over = (...lines: readonly string[]): LaunchNews => ({ isOver: true, lines });
  const canary = app.canary?.release === release.id ? canaryResource(app) : null;
  const notes =
    canary === null
      ? []
      : [describeCanary(canary, dynos), 'Finish with kith ps:canary --promote -a APP, or with --abort'];
  const giveUp = (...found: readonly string[]): LaunchNews =>
    over(...[...found, ...describeVerdict(verdict)].map((line) => ` !     ${line}`), ...notes);
  const mine = dynos.filter((dyno) => dyno.release.id === verdict.release.id);
  // Unlike the ledger, the dynos have the output of their checks.
  if (verdict.tag === 'failed' || verdict.tag === 'replaced')
    return giveUp(...mine.filter((dyno) => checkFailure(dyno) !== null).map(describeCrash));
  if (canary?.quantity === 0 || verdict.by !== undefined) return over(...notes);
  const types = wantedFormation(app, release).map(({ type }) => type);
  if (types.length === 0) return over(whyIdle(release));
  const up = `Waiting for ${types.join(', ')} to start... up.`;
  if (verdict.release.outcome?.state === 'live')
    return over(up, `${release.label} is live.`, ...droppedTypes(app, release), ...notes);
  const late = types.filter((type) => !mine.some((dyno) => dyno.type === type && dyno.state === 'up'));
  const isPatient = passedMs < PATIENCE_MS;
  const checks = types.flatMap((type) => checksOf(app, release.slug, type as ProcessType).checks);
  const bootMs = Math.max(BOOT_TIMEOUT_MS, ...types.map((type) => slugBootMs(app, release, type)));
  const limitMs = FETCH_MS + bootMs + Math.min(startLimitMs(checks), CHECKS_MS_MAX);
  const isLate = passedMs - delayedMs >= limitMs;
  if (isLate || (!isPatient && unplaced.length > 0)) {
    const found =
      unplaced.length > 0 ? unplaced : late.flatMap((type) => explainLate(type, mine, release, limitMs));
    if (verdict.release.undeployed !== true || passedMs >= OUTCOME_MS_MAX) return giveUp(...found);
    const goal = late.length === 0 && verdict.release.awaits_answer ? 'answers without an error' : 'is live';
    return {
      isOver: false,
      lines: [
        ...found,
        ...mine.flatMap((dyno) => dyno.hint ?? []).slice(0, 1),
        `Waiting until ${release.label} ${goal}, or Kith gives up on it...`,
      ],
    };
  }
  if (late.length === 0) {
    const serves = canary === null && hasTakenOver(mine, dynos);
    const news = `${release.label} ${types.includes('web') ? 'serves' : 'runs'} now. You can interrupt this wait with Ctrl-C: Kith goes on checking.`;
    return { isOver: false, lines: [up, 'Checking that all dynos stay up...', ...(serves ? [news] : [])] };
  }
  const hint = mine.find(
    (dyno) => late.includes(dyno.type) && dyno.hint !== undefined && !dyno.last_end,
  )?.hint;
  if (hint !== undefined) return { isOver: false, lines: [hint] };
  const delayed = mine.find((dyno) => dyno.waiting_for !== undefined);
  if (delayedMs >= PATIENCE_MS && !mine.some((dyno) => dyno.last_end) && delayed?.waiting_for !== undefined)
    return {
      isOver: false,
      lines: [`${delayed.name} is waiting for ${describeDelay(delayed.waiting_for)}...`],
    };
  const crashed = mine.find((dyno) => late.includes(dyno.type) && dyno.last_end);
  const wait =
    crashed === undefined
      ? explainWait(late, app, release)
      : `${crashed.name} ${crashed.last_end}. Trying again...`;
  const lines = isPatient ? [] : [checks.length > 0 ? explainChecks(late, mine) : wait];
  return { isOver: false, lines: crashed?.hint === undefined ? lines : [...lines, crashed.hint] };
}

/** A renamed process type would stop its work without a word. */
function droppedTypes({ formation, releases }: App, { label, slug, fallback }: Release): readonly string[] {
  const since = (fallback && releases.get(fallback)?.number) ?? Infinity;
  return [...formation.values()].flatMap(({ type, beforeDeploy }) =>
    beforeDeploy !== undefined &&
    beforeDeploy.release >= since &&
    !Object.hasOwn(slug?.processTypes ?? {}, type)
      ? ` !     ${type} has stopped, because ${label} has no such process type. To start another: kith ps:scale TYPE=${beforeDeploy.quantity} -a APP`
      : [],
  );
}

/** What a failed deploy has left behind. Empty unless it had a release command, and older code has run on the data. */
export function describeMigration(release: ReleaseResource): readonly string[] {
  const { label, status, output_stream_url: output, fallback, inherits_code: isOldCode } = release;
  if (output === null || fallback === undefined || isOldCode) return [];
  return [
    status === 'failed'
      ? `If the release command of ${label} changed any data before it failed, that change has stayed`
      : `The release command of ${label} has run, so any migration that it made has stayed. Kith does not undo it`,
  ];
}

/** Whether the release's dynos are sound, and no visitor gets another release. */
function hasTakenOver(mine: readonly DynoResource[], all: readonly DynoResource[]): boolean {
  const serves = ({ state, standby }: DynoResource): boolean => state === 'up' && standby !== true;
  return (
    mine.every((dyno) => serves(dyno) && !dyno.crashes) &&
    !all.some((dyno) => serves(dyno) && !mine.includes(dyno))
  );
}

function whyIdle({ slug }: Release): string {
  const [type] = Object.keys(slug?.processTypes ?? {}).filter((each) => each !== 'release');
  return type === undefined
    ? ' !     Nothing to run: no process type is declared. Add a Procfile with "web: COMMAND" for a web server that listens on $PORT, or "worker: COMMAND" for another program'
    : ` !     No dynos are running yet. Scale up a process type, e.g. kith ps:scale ${type}=1 -a APP`;
}

function slugBootMs(app: App, { slug }: Release, type: string): number {
  const seconds =
    slug?.format === 'image' ? undefined : slugTimeoutsOf(app, type as ProcessType)?.bootSeconds;
  return seconds === undefined ? BOOT_TIMEOUT_MS : seconds * 1_000;
}

function explainWait(late: readonly string[], app: App, release: Release): string {
  if (late.includes('web') && release.slug?.format === 'image')
    return 'Waiting for web to listen on its port...';
  return late.includes('web')
    ? `Waiting up to ${slugBootMs(app, release, 'web') / 1_000} seconds for web to listen on $PORT...`
    : `Waiting for ${late.join(', ')} to start...`;
}

function explainChecks(late: readonly string[], dynos: readonly DynoResource[]): string {
  const dyno = dynos.find((each) => each.check_problem !== undefined);
  return dyno === undefined
    ? `Waiting for ${late.join(', ')} to start and pass the health check...`
    : `Waiting for ${dyno.name} to pass its health check: ${dyno.check_problem}`;
}

function explainLate(
  type: string,
  dynos: readonly LaunchedDyno[],
  { slug }: Release,
  limitMs: number,
): readonly string[] {
  const dyno = dynos.find((each) => each.type === type);
  if (dyno?.check_problem) return [`${dyno.name} has not passed its health check: ${dyno.check_problem}`];
  if (dyno?.last_end) return [`${dyno.name} crashed: it ${dyno.last_end}`];
  const after = `after ${limitMs / 1_000} seconds`;
  if (slug?.format !== 'image' || !dyno?.port || dyno.hint !== undefined)
    return [`${dyno?.name ?? type} has not started ${after}`];
  return [
    `${dyno.name} has not answered on port ${dyno.port} ${after}. It must listen on 0.0.0.0, not on localhost`,
    `If it uses another port: kith ps:set ${type} port=PORT -a APP`,
  ];
}
