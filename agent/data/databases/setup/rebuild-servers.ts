import { globSync } from 'node:fs';
import { scriptsVersion } from '../../../../outside/server-scripts.ts';
import { carriesPrograms, nextFetchAt } from '../../../../src/data/databases/setup/fetched-programs.ts';
import { valuesWhere } from '../../../../src/lib/collections/from-values.ts';
import { markedKind, serverVolume } from '../../../../src/lib/databases/servers.ts';
import { bundledScripts } from '../../../../src/lib/databases/bundled-scripts.ts';
import type { LocalPeer } from '../../../../src/interfaces/local-peer.ts';
import type { App } from '../../../../src/ledger/apps/app-types.ts';
import { writerOf } from '../../../../src/ledger/volumes/holders.ts';
import { isInJob, isOverdue, isStopHour } from '../../../../src/peer/patches/when-to-stop.ts';
import { UNTIL_STUCK } from '../../../lib/chores/chore-types.ts';
import type { Chores } from '../../../lib/chores/chores.ts';
import type { AgentServers } from './agent-servers.ts';

type Parts = {
  readonly localPeer: LocalPeer;
  readonly servers: Pick<AgentServers, 'redeploy'>;
  readonly chores: Chores;
};

/** A build is recorded only after it has ended. */
const FETCH_AGAIN_MS = 3_600_000;

/**
 * A slug that includes its stack or its programs runs only on the architecture that built it. So the host that has a
 * server's data builds the scripts again if it cannot run them, no matter how the data or the release got there.
 */
export function rebuildServers(parts: Parts): void {
  const { localPeer, servers, chores } = parts;
  const here = valuesWhere((app: App) => {
    const volume = bundledScripts(app) === null ? null : serverVolume(app);
    return volume?.ready === true && writerOf(volume) === localPeer.self;
  });
  const isMisfit = (app: App): boolean =>
    !['any', process.arch].includes(bundledScripts(app)?.arch ?? 'any') || lacksPrograms(localPeer, app);
  chores.keepEach({
    name: 'build database servers',
    watch: () => [localPeer.view().apps],
    due: () => here(localPeer.view().apps).filter(isMisfit),
    workOf: ({ name }) => `build the server ${name} for this host`,
    run: (app) => servers.redeploy(app),
    untilNotDue: true,
    atOnce: 1,
    retry: { firstMs: 5_000, maxMs: 10 * 60_000 },
    withinMs: UNTIL_STUCK,
  });
  chores.keepEach({
    name: "patch database servers' packages",
    due: () => here(localPeer.view().apps).filter((app) => isFetchDue(localPeer, app, Date.now())),
    workOf: ({ name }) => `patch the packages of ${name}`,
    run: (app) => fetchAgain(parts, app),
    everyMs: FETCH_AGAIN_MS,
    atOnce: 1,
    withinMs: UNTIL_STUCK,
  });
}

function lacksPrograms(localPeer: LocalPeer, app: App): boolean {
  const kind = markedKind(app);
  if (kind?.isFetched !== true || carriesPrograms(app)) return false;
  const own = localPeer.peers().find(({ peer }) => peer === localPeer.self)?.facts;
  return own?.runtime === 'docker' || globSync(kind.programs).length === 0;
}

/** New packages restart the server, so they wait for the same hour as a new stack. */
function isFetchDue(localPeer: LocalPeer, app: App, now: number): boolean {
  const [view, slug] = [localPeer.view(), bundledScripts(app)];
  const since = slug !== null && carriesPrograms(app) ? nextFetchAt(view, app, slug) : null;
  if (since === null || !(isStopHour(view, since, now) || isOverdue(view, since, now))) return false;
  return !isInJob(view, localPeer.peers(), app, [], now);
}

/** Other scripts are left to `kith upgrade:finish`. A failure raises no alarm until `software_old` lists the server. */
async function fetchAgain({ servers }: Parts, app: App): Promise<void> {
  const kind = markedKind(app);
  if (kind === null || bundledScripts(app)?.commit !== (await scriptsVersion(kind.engine))) return;
  await servers.redeploy(app).catch(() => undefined);
}
