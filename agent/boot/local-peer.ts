import { join } from 'node:path';
import { blobsInReach } from '../../src/hosts/blobs/reach.ts';
import { IndexKeeper } from '../data/databases/postgres/foreign/index-keeper.ts';
import type { VolumeFolders } from '../data/volumes/volume-folders.ts';
import { Inside } from '../dynos/one-offs/inside.ts';
import type { OneOffs } from '../dynos/one-offs/one-offs.ts';
import { AgentPeer } from '../peer/agent-peer.ts';
import { Collector } from '../peer/collector.ts';
import { openCommands } from '../peer/commands.ts';
import { SpaceReport } from '../peer/disks/space-report.ts';
import { DiskWatch } from '../peer/disks/disk-watch.ts';
import type { Examine } from '../peer/examination-calls.ts';
import { examineHost, runChecks } from '../peer/examine-host.ts';
import { examinePorts } from '../network/published-ports/examine-ports.ts';
import { proxyProblem } from '../peer/proxy-problem.ts';
import { restoreProblem } from '../peer/restore-problem.ts';
import { UsageWatch } from '../peer/usage-watch.ts';
import type { AgentContext } from './context.ts';
import type { HostServices } from './host-services.ts';
import { takeInvite } from './joining/take-invite.ts';
import { webPortProblems } from './network/web-ports.ts';
import { missingRestic } from '../data/backups/restic/missing-restic.ts';
import { keptCopies, laterWrites } from '../peer/kept-copies.ts';
import { damagedTakeovers, unclearFiles } from '../data/live-copies/unclear-files.ts';
import type { BlobId } from '../../src/ids.ts';
import { slugsInUse } from '../../src/peer/dynos/slugs-in-use.ts';
import { mustBeComplete, storeProblems } from '../hosts/store/damage-notes.ts';
import { damagedBlobs, mendBlobs, scrubBlobs } from '../hosts/blobs/blob-scrub.ts';
import { FreezeWatch } from '../monitoring/load/freeze-watch.ts';
import { frozenDynos, slowStarts } from '../../src/monitoring/problems/checks/apps.ts';
import { unsentProblems } from '../../src/monitoring/problems/checks/hosts.ts';
import type { Problem } from '../../src/monitoring/problems/problem-types.ts';
import { usedUpWatches } from '../data/live-copies/used-up-watches.ts';
import { FolderAges } from '../data/lib/folder-ages.ts';
import { AgentOldHosts } from '../peer/old-hosts.ts';
import { lastRouterPlaces } from '../../src/peer/routes/reach.ts';
import type { UnkeptWatch } from '../data/volumes/unkept/unkept-watch.ts';
import { unlessLate } from '../lib/waiting/unless-late.ts';
import { peerStatusesIn } from '../../src/peer/peer-statuses.ts';
import { setAsideProblems } from '../lib/files/set-aside.ts';
import { keepOrderProblems } from '../data/volumes/unkept/keep-orders.ts';
import { lostVoteProblems } from '../hosts/store/spare-records.ts';
import { watchLoad } from './watch-load.ts';
import { watchSystem } from '../monitoring/age/watch-system.ts';

const LOOKS_MS = 1_000;
/** Other peers wait 3 s for the whole self-check. */
const USER_MS = 2_000;

/** The peer as the API and the workers see it, and the parts that it delegates to. */
export type LocalPeerServices = {
  readonly localPeer: AgentPeer;
  /** Runs commands in running dynos, and copies files out of them. */
  readonly inside: Inside;
  readonly oldHosts: AgentOldHosts;
  readonly usage: UsageWatch;
  readonly disk: DiskWatch;
  readonly collector: Collector;
  readonly examine: Examine;
  /** The routine checks that read no disk and ask no other process. */
  readonly knownProblems: () => readonly Problem[];
  readonly indexes: IndexKeeper;
  readonly space: SpaceReport;
};

export function createLocalPeer(
  agent: AgentContext & HostServices,
  oneOffs: OneOffs,
  folders: VolumeFolders,
  unkept: Pick<UnkeptWatch, 'refresh'>,
): LocalPeerServices {
  const { config, dir, loop, router, runtime, log } = agent;
  const { name } = config;
  const inside = new Inside(agent);
  const freezes = new FreezeWatch(runtime);
  const usage = new UsageWatch({
    ...agent,
    onRound: (used) => freezes.look(used),
    state: () => loop.state,
    onMeasured: (dyno, memoryMiB) =>
      loop.dispatch({ tag: 'dyno', dyno, event: { tag: 'measured', memoryMiB } }),
  });
  const disk = new DiskWatch(dir.path, name);
  const space = new SpaceReport(agent);
  const load = watchLoad(agent, disk);
  const collector = new Collector({
    ...agent,
    peers: () => peerStatusesIn(loop.state),
    trashAges: new FolderAges(join(dir.path, 'trash-ages.json')),
    budgetBytes: config.diskBudgetMiB * 1024 ** 2,
    mustBeComplete: () => mustBeComplete(dir.store),
    log: log.child({ component: 'collector' }),
  });
  const isNeeded = (blob: BlobId): boolean =>
    blobsInReach(loop.state.fold.view).has(blob) || slugsInUse(loop.state).has(blob);
  collector.include({ collect: () => mendBlobs(agent, isNeeded) });
  scrubBlobs(agent);
  const portHost = { name, router, runtime, forwards: agent.forwards, state: () => loop.state };
  const systemProblems =
    runtime.kind === 'process'
      ? watchSystem({ ...agent, path: join(dir.path, 'system.json'), own: () => loop.state.own })
      : null;
  const knownProblems = (): readonly Problem[] => [
    ...(systemProblems?.() ?? []),
    ...load.problems(),
    ...agent.localNames.problems(),
    ...indexes.problems(),
    ...damagedBlobs(agent.blobs, name),
    ...frozenDynos(agent.view(), loop.state.own, (dyno) => freezes.frozen(dyno)),
    ...slowStarts(agent.view(), loop.state.own, Date.now()),
    ...agent.setbacks.problems(agent.view(), name, loop.state.duties),
  ];
  // Notifications ask only for these checks, so every kind of problem with an alarm belongs here.
  const routine = async (): Promise<readonly Problem[]> => {
    const { fold } = loop.state;
    return [
      ...(await webPortProblems(config, loop.state, router)),
      ...(await examinePorts(portHost)),
      ...(await storeProblems(agent.dir.store, name)),
      ...knownProblems(),
      ...(await runChecks(name, {
        'old copies of databases': () => keptCopies(dir.path, name, fold.view),
        'damaged files': () => setAsideProblems(dir.path, name),
        'orders to keep data': () => keepOrderProblems(dir.path, name),
        votes: () => lostVoteProblems(dir.spareRecords, name, fold.view),
        'unclear changes': () => unclearFiles(`${dir.path}/volumes`, name, fold.view),
        'damaged copies': () => damagedTakeovers(`${dir.path}/volumes`, name, fold.view),
      })),
    ];
  };
  const examine: Examine = async ({ published, isRoutine }) => {
    // The checks would wait for the disk, and the facts already report it.
    if (loop.state.own.disk?.trouble === 'hung') return [];
    if (isRoutine === true) return [...(runtime.knownProblems?.(name) ?? []), ...(await routine())];
    if (published !== undefined) return await examinePorts(portHost, published);
    const proxy = proxyProblem(name, router.untrustedProxy, Date.now(), config.trustProxy ?? []);
    // The results of these looks travel in the facts.
    const looks = unlessLate(unkept.refresh(), LOOKS_MS);
    const user = unlessLate(load.findUser(), USER_MS);
    const [found] = await Promise.all([examineHost({ name, runtime }), looks, user]);
    const { self, restoredAt, restored, fold, own } = loop.state;
    const restore = restoreProblem({ name, restoredAt, restored }, peerStatusesIn(loop.state), Date.now());
    // Facts carry this too, but they may be what cannot be sent.
    const unsent = unsentProblems(fold.view, own);
    return [
      ...found,
      ...(await runChecks(name, {
        'the ports': routine,
        'the trash': () => laterWrites(dir.path, name, fold.view),
        inotify: () => usedUpWatches(`${dir.path}/volumes`, name),
        restic: () => missingRestic(fold.view, self, name),
      })),
      ...unsent,
      proxy,
      restore,
    ].filter((problem) => problem !== null);
  };
  const oldHosts = new AgentOldHosts({
    ...agent,
    state: () => loop.state,
    orders: router.stopOrders,
    async ask(peer, scope) {
      const { askOldRouter } = await import('../network/router/stops/ask-old-router.ts');
      return askOldRouter(dir.path, { peer, places: lastRouterPlaces(loop.state, peer) }, scope);
    },
  });
  const localPeer: AgentPeer = new AgentPeer({
    ...agent,
    oldHosts,
    write: openCommands(loop, disk),
    oneOffs,
    inside,
    usage,
    examine,
    checkAddress: (address) => agent.floating.checker.checkEverywhere(address, agent.others()),
    checkFolder: agent.hostFolders.check,
    collect: () => collector.collect(),
    space: (peer) => space.of(peer),
    trashTime: () => collector.trashTime,
    join: (token, options) => takeInvite({ ...agent, localPeer }, token, options),
  });
  const indexes = new IndexKeeper({
    ...agent,
    localPeer,
    folderOf: ({ volume, copy }) => folders.path(volume, copy),
  });
  return { localPeer, oldHosts, inside, usage, disk, collector, examine, knownProblems, indexes, space };
}
