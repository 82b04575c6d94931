import { replicates } from '../../../../src/lib/databases/engines.ts';
import { watchedServers } from '../../../../src/api/servers/watched-servers.ts';
import { primaryDyno } from '../../../../src/lib/databases/servers.ts';
import { startHint } from '../../../../src/data/databases/setup/take-steps.ts';
import { PlatformError } from '../../../../src/errors.ts';
import type { Histories } from '../../../../src/interfaces/history.ts';
import type { Replicas } from '../../../../src/interfaces/replicas.ts';
import type { Servers } from '../../../../src/interfaces/servers.ts';
import { SERVER_OWNER } from '../../../../src/ledger/events/actor.ts';
import { DEFAULT_HISTORY } from '../../../../src/ledger/wal-history/history-types.ts';
import { currentSlug } from '../../../../src/ledger/releases/current-release.ts';
import { seesMajority } from '../../../../src/monitoring/notifications/senders.ts';
import { BLOCKED_MS_MAX } from '../../../../src/hosts/upgrades/next-move.ts';
import { obstacleOf, stackObstacle } from '../../../../src/hosts/upgrades/server-steps.ts';
import {
  waitForFollower,
  waitForHistory,
  waitForRelease,
  type FindWait,
} from '../../../../src/hosts/upgrades/server-waits.ts';
import type { StepServer } from '../../../../src/hosts/upgrades/step-types.ts';
import type { FoundStep, StepKind } from '../../../../src/hosts/upgrades/upgrade-steps.ts';
import { stepSight, type SightParts } from '../../../lib/step-sight.ts';
import { pause } from '../../../lib/waiting/pause.ts';
import { CutOff } from './majority.ts';

export type ServerParts = SightParts & {
  readonly servers: Pick<Servers, 'replaceScripts'>;
  readonly histories: Pick<Histories, 'survey'>;
  readonly replicas: Pick<Replicas, 'replicate'>;
};

/**
 * Returns once the step is done, and throws if it has failed. It must bound its waits, finish what an interrupted run
 * began, and be safe to run on two hosts at once.
 */
type Performer = (parts: ServerParts, step: FoundStep, signal: AbortSignal) => Promise<void>;
type AskWait = (...seen: Parameters<FindWait>) => Promise<ReturnType<FindWait>>;

/** A start may rebuild indexes, and a follower copies all data. That work goes on after the limit. */
const SETTLE_MS = 60 * 60_000;
const LOOK_MS = 1_000;
const BY_KITH = { user: SERVER_OWNER, request: null } as const;

/** For the steps that take more than a write to the ledger. */
export const PERFORMERS: Readonly<Partial<Record<StepKind, Performer>>> = {
  'server-scripts': updateScripts,
  'server-follower': addFollower,
  'server-history': startHistory,
};

async function updateScripts(parts: ServerParts, step: FoundStep, signal: AbortSignal): Promise<void> {
  const [server, sight] = [await mustServer(parts, step), await stepSight(parts)];
  if (server.scripts?.tag !== 'current') {
    // The list shows no obstacles for edited scripts, which an admin can replace by naming the step.
    const obstacle = obstacleOf(server, sight) ?? stackObstacle(server, sight);
    if (obstacle !== null) throw failure(`Cannot update "${server.app.name}". ${obstacle.note}`);
    await parts.servers.replaceScripts(server);
  }
  await untilSettled(parts, server, waitForRelease, signal);
  if (currentSlug((await mustServer(parts, step)).app)?.commit !== server.shipped)
    throw failure(
      `"${server.app.name}" has gone back to other scripts. See \`kith releases -a ${server.app.name}\``,
    );
}

async function addFollower(parts: ServerParts, step: FoundStep, signal: AbortSignal): Promise<void> {
  const server = mustTakeOrders(await mustServer(parts, step));
  const { app, volume, engine } = server;
  if (volume.replication === undefined && replicates(engine))
    await parts.replicas.replicate(
      { app: app.id, volume: volume.id },
      { engine, isOn: true, peer: null },
      BY_KITH,
    );
  await untilSettled(parts, server, waitForFollower, signal);
}

async function startHistory(parts: ServerParts, step: FoundStep, signal: AbortSignal): Promise<void> {
  const server = mustTakeOrders(await mustServer(parts, step));
  const { app } = server;
  if (!parts.localPeer.view().histories.has(app.id))
    await parts.localPeer.command({ type: 'history.set', app: app.id, wish: DEFAULT_HISTORY }, BY_KITH);
  const waitForCopy: AskWait = async (...seen) =>
    (await parts.histories.survey(app.id, 0)).spans.length > 0 ? null : waitForHistory(...seen);
  await untilSettled(parts, server, waitForCopy, signal);
}

/** Gives up early if the wait is stuck, because all later steps queue behind this one. */
async function untilSettled(
  { localPeer, addons }: ServerParts,
  { app }: StepServer,
  findWait: FindWait | AskWait,
  signal: AbortSignal,
): Promise<void> {
  const crashes = (): number =>
    primaryDyno(localPeer.view().apps.get(app.id) ?? app, localPeer.peers())?.crashes ?? 0;
  // One crash may be chance.
  const crashesMax = crashes() + 1;
  const beganAt = performance.now();
  for (let freeAt = beganAt; ; await pause(LOOK_MS, signal)) {
    signal.throwIfAborted();
    const [view, peers] = [localPeer.view(), localPeer.peers()];
    if (!seesMajority(peers)) throw new CutOff();
    const server = watchedServers(view, peers, addons).find((each) => each.app.id === app.id);
    const wait = server === undefined ? null : await findWait(server, { view, peers });
    if (wait === null) return;
    const [now, cause] = [performance.now(), `"${app.name}" is not ready. ${wait.note}`];
    if (!wait.isStuck) freeAt = now;
    if (now - freeAt > BLOCKED_MS_MAX) throw failure(cause);
    if (crashes() > crashesMax || now - beganAt > SETTLE_MS)
      throw failure(`${cause}. ${startHint(app.name)}`);
  }
}

async function mustServer(parts: ServerParts, { subject }: FoundStep): Promise<StepServer> {
  const server = (await stepSight(parts)).servers.find(({ app }) => app.name === subject);
  if (server !== undefined) return server;
  throw failure(`The server "${subject}" was destroyed or renamed`);
}

function mustTakeOrders(server: StepServer): StepServer {
  if (!server.status.needs_update) return server;
  throw failure(
    `Its scripts are too old. First run \`kith upgrade:finish server-scripts:${server.app.name}\``,
  );
}

function failure(message: string): PlatformError {
  return new PlatformError('setup_failed', message);
}
