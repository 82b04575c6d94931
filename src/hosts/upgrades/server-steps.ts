import { ENGINES, replicates } from '../../lib/databases/engines.ts';
import { isScaledToZero } from '../../api/servers/server-status.ts';
import type { WatchedServer } from '../../api/servers/watched-servers.ts';
import { whyNoFollower, whyNoHost } from '../../data/databases/follower-hosts.ts';
import { isKithServer, serverVolume, takesOrders } from '../../lib/databases/servers.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import { currentSlug } from '../../ledger/releases/current-release.ts';
import { isOlderBuild } from '../../ledger/upgrades/older-build.ts';
import { nextStack } from '../../deploys/stack/default-stack.ts';
import { DEFAULT_STACK, isOwnStack, runsStack } from '../../stacks.ts';
import { waitForFollower, waitForHistory, waitForRelease, type Wait } from './server-waits.ts';
import type { Difference, Given, StepServer, StepSight, UpgradeStep } from './step-types.ts';

type Find = (server: StepServer, sight: StepSight, given: Given) => Difference | null;

const FLAWS = {
  'drops-transactions':
    'With its present scripts, a restart can drop the writes of transactions. The update brings back those that are still in its files',
  'no-tls':
    'It will offer TLS, so a client that prefers TLS and verifies the certificate needs `sslmode=disable`',
} as const;
const EDITED: Difference = { state: 'declined', note: 'It runs edited scripts' };

/** A follower and a history need the scripts. */
export const SERVER_STEPS = {
  'server-scripts': {
    gain: 'The database server gets the fixes of this version',
    cost: 'It restarts once, with the same major version. New connections wait for it',
    forScripts: 'Open connections break, and their transactions are aborted',
    docs: 'data/addons.md#let-kith-run-the-server',
    find: forEachServer('server-scripts', findScripts),
  },
  'server-follower': {
    gain: 'A second host keeps a copy of the database server, and can take over',
    cost: 'The copy takes as much disk and memory as the server',
    forScripts: 'The server has a second dyno, and writes can wait for the second host',
    docs: 'data/failover.md#database-failover',
    find: forEachServer('server-follower', findFollower),
  },
  'server-history': {
    gain: 'PostgreSQL starts a history, so you can roll a database back by up to 7 days',
    cost: 'One host stores a copy of the server and its changes',
    forScripts: 'Nothing',
    docs: 'trouble/lost-data.md#roll-a-database-back',
    find: forEachServer('server-history', findHistory),
  },
} as const satisfies Readonly<Record<string, UpgradeStep>>;

function forEachServer(kind: string, find: Find): UpgradeStep['find'] {
  return (sight) =>
    sight.servers.flatMap((server) => {
      const subject = server.app.name;
      const record = sight.view.steps?.get(`${kind}:${subject}`);
      const given = record === undefined || record.tag === 'declined' ? null : record;
      const found = isKithServer(server.app) ? find(server, sight, given) : null;
      return found === null ? [] : { ...found, subject };
    });
}

function findScripts(server: StepServer, sight: StepSight, given: Given): Difference | null {
  if (server.scripts?.tag === 'current') return unfinished(waitForRelease(server, sight), given);
  const found = otherScripts(server, sight);
  // An order must not cover an edit that was deployed after it.
  return { ...found, target: `${server.shipped.slice(0, 12)} for ${currentSlug(server.app)?.id.slice(-12)}` };
}

function otherScripts(server: StepServer, sight: StepSight): Difference {
  const { app, scripts, shipped } = server;
  const obstacle = obstacleOf(server, sight) ?? stackObstacle(server, sight);
  if (scripts?.tag === 'edited')
    return {
      ...EDITED,
      note: `${EDITED.note}, which this step would replace. \`kith rollback -a ${app.name}\` then brings them back`,
    };
  if (obstacle !== null) return obstacle;
  if (sight.view.upgrade?.mayDowngrade === true)
    return {
      state: 'declined',
      note: "After a downgrade, its scripts may be newer than this version's",
    };
  if (app.recent.slugs.slice(1).some(({ slug }) => slug.commit === shipped))
    return {
      state: 'declined',
      note: "It has had this version's scripts, and a later release replaced them",
    };
  const broken = sight.servers.find(
    (other) =>
      other.engine === server.engine &&
      other.scripts?.tag === 'current' &&
      !other.status.accepts_writes &&
      sight.view.steps?.get(`server-scripts:${other.app.name}`)?.tag === 'failed',
  );
  if (broken !== undefined) return blocked(`"${broken.app.name}" must first run with the same scripts`);
  const flaw = scripts?.tag === 'other' ? scripts.flaw : null;
  return {
    state: 'pending',
    note: flaw === null ? (isScaledToZero(server) ? 'It stays scaled to 0' : null) : FLAWS[flaw],
  };
}

function findFollower(server: StepServer, sight: StepSight, given: Given): Difference | null {
  const { app, volume } = server;
  if (!replicates(server.engine)) return null;
  if (volume.replication !== undefined) return unfinished(waitForFollower(server, sight), given);
  const model =
    sight.servers.find(({ engine, status }) => engine === server.engine && !status.extra)?.app ?? app;
  // A server that could have had a follower from its start was made with `--no-follower`. Extra servers follow suit.
  if (
    takesOrders(model.recent.slugs.at(-1)?.slug ?? null) ||
    serverVolume(model)?.replication?.isOn === false
  )
    return null;
  if (sight.peers.length === 1) return onRunning(server, sight, 'Kith builds it once a second host joins');
  const found = onRunning(server, sight, null);
  // The step before this one replaces old scripts.
  const why = (server.status.needs_update ? whyNoHost : whyNoFollower)(sight.view, sight.peers, app, volume);
  return found.state === 'pending' && why !== null
    ? blocked(`It cannot have a follower, because ${why}`)
    : found;
}

function findHistory(server: StepServer, sight: StepSight, given: Given): Difference | null {
  if (server.engine !== 'postgresql') return null;
  if (!sight.view.histories.has(server.app.id)) return onRunning(server, sight, null);
  return unfinished(waitForHistory(server, sight), given);
}

/** A repeat cannot help a step that is stuck, and its recorded failure may have had another cause. */
function unfinished(wait: Wait | null, given: Given): Difference | null {
  if (given === null || wait === null) return null;
  const state = given.tag === 'failed' && wait.isStuck ? 'blocked' : 'pending';
  return { state, note: wait.note, target: given.target };
}

function onRunning(server: StepServer, sight: StepSight, note: string | null): Difference {
  if (server.scripts?.tag === 'edited') return EDITED;
  if (isScaledToZero(server))
    return blocked(`Start it first: \`kith ps:scale server=1 -a ${server.app.name}\``);
  return obstacleOf(server, sight) ?? { state: 'pending', note };
}

/** Why Kith must not change this server now. */
export function obstacleOf(server: StepServer, { peers }: StepSight): Difference | null {
  const { scripts, status, volume } = server;
  // Any running host may take the step, and must not install older scripts than another host has.
  const running = peers.filter(({ verdict }) => verdict === 'alive' || verdict === 'restarting');
  const older = running.find((host) => peers.some((other) => isOlderHost(host, other)));
  if (older !== undefined) return blocked(`Upgrade Kith on "${older.facts?.name}" first`);
  if (scripts === null) return blocked('No host that stores its scripts is reachable');
  if (volume.hold !== null) return blocked('Its volume is being copied');
  if (isScaledToZero(server)) return null;
  if (!status.accepts_writes) return blocked(`The server must run first. ${status.why_down}`);
  // A restarted primary waits for the other copy.
  if (status.follower?.state === 'unreachable')
    return blocked(`Its follower's host "${status.follower.peer.name}" must run first`);
  return null;
}

function isOlderHost({ facts }: PeerStatus, other: PeerStatus): boolean {
  if (facts === null) return false;
  return other.facts === null
    ? facts.format < (other.remembered?.format ?? 0)
    : isOlderBuild(facts.version, other.facts.version);
}

/** The stack holds the database's programs, and another version of them may be unable to read its data. */
export function stackObstacle(
  { app, engine, status }: WatchedServer,
  { peers }: StepSight,
): Difference | null {
  const slug = currentSlug(app);
  if (slug === null) return null;
  const next = nextStack(
    { stack: app.stack, last: slug.stack },
    { preferred: DEFAULT_STACK, isNewestOnly: false },
  );
  if (next.name !== slug.stack)
    return blocked(
      `A new build would move it to the stack ${next.name}. First run \`kith stack:set ${slug.stack} -a ${app.name}\``,
    );
  const buildsAnywhere = peers.every(
    ({ facts }) => facts === null || (facts.arch === slug.arch && runsStack(facts, slug.stack)),
  );
  if (!isOwnStack(slug.stack) || buildsAnywhere) return null;
  const { provider } = ENGINES[engine];
  return {
    state: 'manual',
    note: `Only some hosts can build for its stack ${slug.stack}`,
    command: { text: `kith providers:run ${provider} --app ${app.name}`, host: status.primary.peer.name },
  };
}

function blocked(note: string): Difference {
  return { state: 'blocked', note };
}
