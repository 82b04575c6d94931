import type { App } from '../ledger/apps/app-types.ts';
import type { Release } from '../ledger/releases/release-types.ts';
import type { DynoResource } from './dyno.ts';
import { releaseUuid } from './ids.ts';
import { NEVER_PASSED, startLimitMs } from '../ledger/health-checks/start-limit.ts';
import type { ProcessType } from '../ids.ts';
import { checksOf } from '../ledger/health-checks/checks-of.ts';
import { describeCanary } from './describe-canary.ts';
import { canaryResource } from './traffic.ts';

/**
 * Consecutive crashes after which another start is unlikely to succeed. Other peers take over after three, so by then
 * every eligible peer has tried.
 */
const CRASHES_HOPELESS = 4;
/** A web dyno has 60 s to listen on $PORT; fetching the slug comes before that. */
const LAUNCH_MS_MAX = 75_000;
/** The longest extra wait for health checks. The release goes on after that. */
const CHECKS_MS_MAX = 300_000;
/** How long to wait before reporting that no peer has room, or explaining a slow start. */
export const PATIENCE_MS = 10_000;

type LaunchDyno = Pick<DynoResource, 'name' | 'state' | 'crashes' | 'last_end' | 'peer' | 'created_at'> & {
  readonly release: Pick<DynoResource['release'], 'id'>;
};

/** Lines to show the deploying user about a release's first dynos, and whether the report is final. */
export type LaunchNews = { readonly isOver: boolean; readonly lines: readonly string[] };

/** A release's dynos that keep crashing and run nowhere else, one per name. */
export function hopelessDynos<Dyno extends LaunchDyno>(
  dynos: readonly Dyno[],
  release: string,
): readonly Dyno[] {
  const byName = Map.groupBy(
    dynos.filter((dyno) => dyno.release.id === release && !isReplaced(dyno, dynos)),
    ({ name }) => name,
  );
  return [...byName.values()].flatMap((same) => (same.every(isHopeless) ? same.slice(0, 1) : []));
}

/** `web.1 keeps crashing: it exited with status 1` */
export function describeCrash({ name, last_end: end }: LaunchDyno): string {
  if (end?.startsWith(NEVER_PASSED)) return `${name} ${end}`;
  return `${name} keeps crashing${end ? `: it ${end}` : ''}`;
}

/**
 * Reports on the launch of a release. It succeeds once every scaled-up process type has a dyno up.
 * @param dynos all of the app's dynos
 * @param unplaced a message for each dyno that no peer can run
 * @param passedMs time since the release
 */
export function lookAtLaunch(
  app: App,
  release: Release,
  dynos: readonly DynoResource[],
  unplaced: readonly string[],
  passedMs: number,
): LaunchNews {
  const over = (...lines: readonly string[]): LaunchNews => ({ isOver: true, lines });
  const canary = app.canary?.release === release.id ? canaryResource(app) : null;
  if (app.destroyed || (app.current !== release.id && canary === null)) return over();
  const notes =
    canary === null
      ? []
      : [describeCanary(canary, dynos), 'Finish with kith ps:canary --promote -a APP, or with --abort'];
  if (canary?.quantity === 0) return over(...notes);
  const types = canary === null ? startedTypes(app, release) : ['web'];
  if (types.length === 0) return over(whyIdle(release));
  const id = releaseUuid(release.id);
  const mine = dynos.filter((dyno) => dyno.release.id === id);
  const late = types.filter((type) => !mine.some((dyno) => dyno.type === type && dyno.state === 'up'));
  if (late.length === 0) return over(`Waiting for ${types.join(', ')} to start... up.`, ...notes);
  const isPatient = passedMs < PATIENCE_MS;
  const problems = [...hopelessDynos(mine, id).map(describeCrash), ...(isPatient ? [] : unplaced)];
  const checks = late.flatMap((type) => checksOf(app, release.slug, type as ProcessType).checks);
  const limitMs = LAUNCH_MS_MAX + Math.min(startLimitMs(checks), CHECKS_MS_MAX);
  if (problems.length === 0 && passedMs < limitMs) {
    return {
      isOver: false,
      lines: isPatient ? [] : [checks.length > 0 ? explainChecks(late, mine) : explainWait(late)],
    };
  }
  const found = problems.length > 0 ? problems : late.map((type) => explainLate(type, mine, limitMs));
  const isServed = dynos.some((dyno) => dyno.state === 'up' && dyno.release.id !== id);
  return over(
    ...found.map((line) => ` !     ${line}`),
    ...(isServed ? [' !     The previous release keeps running until the new one starts'] : []),
    ` !     See why: kith logs -a ${app.name}`,
    ...notes,
  );
}

/** A changed setting replaces a dyno without a new release. The old one stays up, which says nothing about the new. */
export function isReplaced(old: LaunchDyno, dynos: readonly LaunchDyno[]): boolean {
  return (
    old.state === 'up' &&
    dynos.some(
      ({ name, peer, release, created_at: at }) =>
        name === old.name &&
        peer?.id === old.peer?.id &&
        release.id === old.release.id &&
        at > old.created_at,
    )
  );
}

function isHopeless({ state, crashes = 0, last_end: end }: LaunchDyno): boolean {
  // A health check has its own retries.
  const limit = end?.startsWith(NEVER_PASSED) ? 1 : CRASHES_HOPELESS;
  return state !== 'up' && crashes >= limit;
}

/** Types that the release declares and that are scaled to at least one. */
function startedTypes(app: App, { slug }: Release): readonly string[] {
  const declared = slug?.processTypes ?? {};
  return [...app.formation.values()]
    .filter(({ type, quantity }) => quantity > 0 && Object.hasOwn(declared, type))
    .map(({ type }) => type);
}

function whyIdle({ slug }: Release): string {
  const [type] = Object.keys(slug?.processTypes ?? {}).filter((each) => each !== 'release');
  return type === undefined
    ? ' !     Nothing to run: no process type is declared. Add a Procfile with a line like "web: COMMAND"'
    : ` !     No dynos are running yet. Scale up a process type, e.g. kith ps:scale ${type}=1 -a APP`;
}

function explainWait(late: readonly string[]): string {
  return late.includes('web')
    ? 'Waiting up to 60 seconds for web to listen on $PORT...'
    : `Waiting for ${late.join(', ')} to start...`;
}

function explainChecks(late: readonly string[], dynos: readonly DynoResource[]): string {
  const dyno = dynos.find((each) => each.check_problem !== undefined);
  return dyno === undefined
    ? `Waiting for ${late.join(', ')} to start and pass the health check...`
    : `Waiting for ${dyno.name} to pass its health check: ${dyno.check_problem}`;
}

function explainLate(type: string, dynos: readonly DynoResource[], limitMs: number): string {
  const dyno = dynos.find((each) => each.type === type);
  if (dyno?.check_problem) return `${dyno.name} has not passed its health check: ${dyno.check_problem}`;
  if (dyno?.last_end) return `${dyno.name} crashed: it ${dyno.last_end}`;
  return `${dyno?.name ?? type} has not started after ${limitMs / 1_000} seconds`;
}
