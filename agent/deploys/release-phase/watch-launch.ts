import { parseSlotKey, type AppId, type ReleaseId } from '../../../src/ids.ts';
import { dynoResource, runningDynos } from '../../../src/api/dynos/dyno.ts';
import { lookAtLaunch } from '../../../src/api/deploys/launch.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import { describeUnplaced } from '../../../src/api/dynos/slot-dyno.ts';
import { nameApp } from '../../../src/lib/text/name-app.ts';

/** The report also depends on elapsed time, so recheck even without a change of state. */
const RECHECK_MS = 1_000;

type WatchedPeer = Pick<LocalPeer, 'view' | 'peers' | 'unplaced' | 'when'>;

/**
 * Watches a new release until it is live, and prints the problem if that fails. Users expect a
 * working app after a successful push.
 */
export async function watchLaunch(
  localPeer: WatchedPeer,
  appId: AppId,
  releaseId: ReleaseId,
  print: (line: string) => void,
  signal: AbortSignal,
): Promise<void> {
  const began = performance.now();
  const said = new Set<string>();
  const report = (): boolean => {
    if (signal.aborted) return true;
    const view = localPeer.view();
    const app = view.apps.get(appId);
    const release = app?.releases.get(releaseId);
    if (app === undefined || release === undefined) return true;
    const dynos = runningDynos(app, localPeer.peers())
      .filter(({ index }) => index !== null)
      .map((dyno) => ({ ...dynoResource(view, app, dyno), port: dyno.port ?? null }));
    const passedMs = performance.now() - began;
    const unplaced = localPeer
      .unplaced()
      .filter(({ slot }) => parseSlotKey(slot).app === appId)
      .map((each) => describeUnplaced(view, each));
    const { isOver, lines } = lookAtLaunch(app, release, dynos, unplaced, passedMs);
    for (const line of lines) if (!said.has(line)) print(nameApp(line, app.name));
    for (const line of lines) said.add(line);
    return isOver;
  };
  while (!(await localPeer.when(report, { withinMs: RECHECK_MS }))) continue;
}
