import { dequal } from 'dequal';
import { parseSlotKey } from '../../../src/ids.ts';
import { runningDynos, type DynoResource } from '../../../src/api/dynos/dyno.ts';
import { describeMigration, lookAtLaunch } from '../../../src/api/deploys/launch.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import { describeUnplaced } from '../../../src/api/dynos/slot-dyno.ts';
import { nameApp } from '../../../src/lib/text/name-app.ts';
import {
  awaitsStandby,
  describeHint,
  describeLastLines,
  describeWarning,
  VERDICT_RELEASES,
  verdictOn,
  type LastLinesResource,
  type Verdict,
} from '../../../src/api/deploys/verdict.ts';
import { releaseResource, type ReleaseResource } from '../../../src/api/deploys/release.ts';
import { releaseUuid } from '../../../src/lib/names/uuids.ts';
import type { PushedRelease, Releases } from '../../../src/interfaces/releases.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import type { Release } from '../../../src/ledger/releases/release-types.ts';
import { newestReleases } from '../../../src/ledger/releases/release-history.ts';
import { servesWeb } from '../../../src/ledger/outcomes/must-answer.ts';
import {
  endedResources,
  releaseDataLines,
  unkeptLines,
  unkeptResources,
} from '../../../src/api/data/unkept.ts';
import type { DynoFate } from '../../../src/api/data/ended-data.ts';
import type { UnkeptFiles } from '../../../src/interfaces/unkept-files.ts';
import { shownDynos } from '../../../src/peer/dynos/shown-dynos.ts';
import { addDelay } from '../../../src/lib/limits/start-delay.ts';

/** The report also depends on elapsed time, so recheck even without a change of state. */
const RECHECK_MS = 1_000;
/** By then, a good release is live, and the next push may well be the fix. */
const GIVE_WAY_MS = 75_000;

export type WatchParts = Pick<Releases, 'lastLines'> & {
  readonly localPeer: Pick<LocalPeer, 'view' | 'peers' | 'unplaced' | 'when'>;
  readonly urlToOpen: (app: App) => string;
  readonly unkept?: Pick<UnkeptFiles, 'look' | 'fates'>;
};

type Sight = {
  readonly app: App;
  readonly release: Release;
  /** The pushed release. The verdict may be about a later one with its code. */
  readonly own: ReleaseResource;
  readonly verdict: Verdict;
  readonly dynos: readonly DynoResource[];
};

/** See `Releases.watch`. */
export async function watchLaunch(
  parts: WatchParts,
  pushed: PushedRelease,
  print: (line: string) => void,
  signal: AbortSignal,
): Promise<boolean> {
  const { localPeer } = parts;
  const until = async (isOver: (sight: Sight, passedMs: number) => boolean): Promise<Sight | null> => {
    const began = performance.now();
    let sight: Sight | null = null;
    const look = (): boolean => {
      sight = sightOf(parts, pushed);
      return sight === null || signal.aborted || isOver(sight, performance.now() - began);
    };
    while (!(await localPeer.when(look, { withinMs: RECHECK_MS }))) continue;
    return sight;
  };
  const said = new Set<string>();
  const say = ({ name }: App, lines: readonly string[]): void => {
    for (const line of new Set(lines).difference(said)) {
      print(nameApp(line, name));
      said.add(line);
    }
  };
  let ending: readonly string[] = [];
  let [delayedMs, lookedMs] = [0, 0];
  let shown: readonly string[] | null = null;
  const showLastLines = async ({ app, release }: Sight): Promise<LastLinesResource> => {
    const found = await parts.lastLines(app.id, release.id);
    if (!dequal(found.lines, shown)) for (const line of describeLastLines(release.label, found)) print(line);
    shown = found.lines;
    return found;
  };
  const isFirstCrash = ({ verdict, dynos }: Sight): boolean =>
    shown === null &&
    verdict.tag === 'pending' &&
    dynos.some(({ release, crashes, ended }) => release.id === verdict.release.id && crashes && !ended);
  const report = ({ app, release, verdict, dynos }: Sight, passedMs: number): boolean => {
    const unplaced = localPeer
      .unplaced()
      .filter(({ slot }) => parseSlotKey(slot).app === app.id)
      .map((each) => describeUnplaced(localPeer.view(), each));
    delayedMs = addDelay(delayedMs, dynos, passedMs - lookedMs);
    lookedMs = passedMs;
    const { isOver, lines } = lookAtLaunch(app, release, verdict, dynos, unplaced, passedMs, delayedMs);
    const givesWay = passedMs >= GIVE_WAY_MS && pushed.isInTheWay?.() === true;
    if (isOver) ending = lines;
    else
      say(app, givesWay ? [` !     ${release.label} is not live yet, and another push is waiting`] : lines);
    return isOver || givesWay;
  };
  const began = performance.now();
  let ended = await until((sight, passedMs) => isFirstCrash(sight) || report(sight, passedMs));
  if (ended !== null && isFirstCrash(ended) && !signal.aborted) {
    await showLastLines(ended);
    ended = await until((sight) => report(sight, performance.now() - began));
  }
  if (ended === null) return true;
  const { app, release, own, verdict, dynos } = ended;
  const isDown = dynos.some((dyno) => dyno.release.id === verdict.release.id && dyno.state !== 'up');
  const isStuck = verdict.tag === 'pending' && isDown && ending.length > 0;
  const found = verdict.tag === 'failed' || isStuck ? await showLastLines(ended) : null;
  say(app, ending);
  if (verdict.tag === 'failed') for (const line of describeMigration(own)) print(` !     ${line}`);
  for (const line of describeHint(verdict.release, found?.hint)) print(` !     ${line}`);
  const readFates = async (): Promise<readonly DynoFate[]> =>
    (await parts.unkept?.fates(app.id, Math.max(0, Date.now() - release.createdAt))) ?? [];
  if (verdict.tag !== 'done') {
    // A migration that has missed the web dyno's database may be the cause.
    const [line] = releaseDataLines(app, await readFates(), []);
    if (line !== undefined) print(` !     ${line}`);
    return verdict.release.undeployed !== true;
  }
  const last = await until(({ dynos }, passedMs) => !awaitsStandby(verdict.release, dynos, passedMs));
  const [unkept = [], fates] = await Promise.all([parts.unkept?.look(app.id), readFates()]);
  const replaced = endedResources(app, fates);
  for (const line of [
    ...releaseDataLines(app, fates, replaced),
    ...replaced.flatMap(({ lines }) => lines),
    ...unkeptLines(unkeptResources(app, unkept), replaced),
  ])
    print(` !     ${line}`);
  if (servesWeb(app, release)) print(`${parts.urlToOpen(app)} deployed to Kith`);
  print('Verifying deploy... done.');
  for (const line of describeWarning((last ?? ended).verdict.release)) print(` !     ${line}`);
  return true;
}

function sightOf({ localPeer }: WatchParts, pushed: PushedRelease): Sight | null {
  const view = localPeer.view();
  const app = view.apps.get(pushed.app);
  const own = app?.releases.get(pushed.release);
  if (app === undefined || app.destroyed || own === undefined) return null;
  const isStrict = pushed.mayFail;
  const show = (release: Release): ReleaseResource => releaseResource(app, release, () => '', isStrict);
  const latest = newestReleases(app)
    .take(VERDICT_RELEASES)
    .filter(({ number }) => number >= own.number)
    .toArray();
  const verdict = verdictOn(show(own), latest.map(show));
  const release = latest.find(({ id }) => releaseUuid(id) === verdict.release.id) ?? own;
  const running = runningDynos(app, localPeer.peers()).filter(({ index }) => index !== null);
  const dynos = shownDynos(view, app, localPeer.peers(), running).map((dyno, at) => ({
    ...dyno,
    port: running[at]?.port ?? null,
  }));
  return { app, release, own: show(own), verdict, dynos };
}
