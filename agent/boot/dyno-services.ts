import { join } from 'node:path';
import type { DynoId, VolumeId } from '../../src/ids.ts';
import type { StillTrees } from '../../src/interfaces/still-trees.ts';
import { peerStatusesIn } from '../../src/peer/peer-statuses.ts';
import { oneOffVolumes } from '../../src/dynos/placement/slot-volumes.ts';
import { openVersionSurvey, type VersionSurvey } from '../data/databases/setup/survey-versions.ts';
import { volumeMounts } from '../../src/data/volumes/mount-of.ts';
import type { AgentJobs } from '../dynos/jobs/agent-jobs.ts';
import { whyUnleased } from '../../src/peer/leases/guards-part.ts';
import { OneOffLeases } from '../dynos/one-offs/one-off-leases.ts';
import { OneOffs, type OneOffsParts } from '../dynos/one-offs/one-offs.ts';
import { dynoContainer, slotContainer } from '../peer/dyno-container.ts';
import { blobsOfSlot } from '../../src/dynos/placement/slot-on.ts';
import { slugsInUse } from '../../src/peer/dynos/slugs-in-use.ts';
import { DynoManager } from '../peer/dyno-manager.ts';
import { dynoEnvironment, lifeEnvironment } from '../peer/environment.ts';
import { mayRemove } from '../deploys/release-phase/may-remove.ts';
import { ReleaseRunner } from '../deploys/release-phase/release-runner.ts';
import type { UnprovenDynos } from '../dynos/health/unproven-dynos.ts';
import { performDynoEffects } from './dyno-effects.ts';
import { AgentStillTrees } from '../data/volume-snapshots/still-trees.ts';
import { VolumeFolders } from '../data/volumes/volume-folders.ts';
import { mustBeComplete } from '../hosts/store/damage-notes.ts';
import { AgentVolumes } from '../data/volumes/volumes.ts';
import type { AgentContext } from './context.ts';
import type { HostServices } from './host-services.ts';
import { openJobs } from './jobs.ts';
import { createLocalPeer, type LocalPeerServices } from './local-peer.ts';
import { findMemoryDir, LeaseFiles } from '../peer/lease-files.ts';
import type { AgentReplicas } from '../data/replicas/replicas.ts';
import { openReplicas } from './replicas.ts';
import { onlineBackup } from '../data/databases/online-backup.ts';
import { openMirrors, type MirrorServices } from './mirrors.ts';
import { withLocalLender } from '../../src/peer/dynos/local-lender.ts';
import type { VolumeAccess } from '../../src/interfaces/file-browser.ts';
import { holdsLease } from '../../src/peer/leases/leased-writers.ts';
import { now } from '../peer/clock.ts';
import { LastLines } from '../deploys/release-phase/last-lines.ts';
import { underOrders } from '../../src/peer/leases/stop-orders.ts';
import { DynoTails } from '../peer/dyno-tails.ts';
import { AgentEndings } from '../monitoring/endings/agent-endings.ts';
import { availableMiB } from '../dynos/lib/host-memory.ts';
import { lastLinesSince } from '../../src/ledger/log-retention/retention.ts';
import type { UnkeptFiles } from '../../src/interfaces/unkept-files.ts';
import { DataKeeper } from '../data/volumes/unkept/data-keeper.ts';
import { type Declared, openDeclared } from '../data/volumes/unkept/open-declared.ts';
import { lacksDeclared } from '../../src/data/volumes/open-orders.ts';
import { DISPOSABLE_VAR } from '../../src/lib/reports/unkept-data.ts';
import { KeepOrders } from '../data/volumes/unkept/keep-orders.ts';
import { openUnkeptFiles } from '../data/volumes/unkept/unkept-files.ts';
import { UnkeptWatch } from '../data/volumes/unkept/unkept-watch.ts';
import type { DynoTrash } from '../data/volumes/unkept/dyno-trash.ts';
import { expectDyno, oneOffFiles, openDynoTrash } from './dyno-trash.ts';

/** The parts that run dynos on this host. */
export type DynoServices = LocalPeerServices &
  MirrorServices & {
    readonly dynos: DynoManager;
    readonly stillTrees: StillTrees;
    readonly unproven: UnprovenDynos;
    readonly oneOffs: OneOffs;
    readonly jobs: AgentJobs;
    readonly releaseRunner: ReleaseRunner;
    readonly lastLines: LastLines;
    readonly endings: AgentEndings;
    readonly tails: DynoTails;
    readonly volumes: AgentVolumes;
    readonly unkept: UnkeptFiles;
    readonly unkeptWatch: UnkeptWatch;
    readonly dataKeeper: DataKeeper;
    /** Resolves once no volume needs the files of this ended dyno. */
    readonly keepFiles: (dyno: DynoId) => Promise<void>;
    readonly dynoTrash: DynoTrash;
    readonly volumeAccess: VolumeAccess;
    readonly folderOf: (volume: VolumeId, copy: string) => string;
    readonly replicas: AgentReplicas;
    readonly versions: VersionSurvey;
  };

/** The client of a one-off dyno that has left data waits for this look into the other dynos. */
const ONE_OFF_LOOK_MS = 3_000;

type Earlier = AgentContext & HostServices;

export async function openDynoServices(parts: AsyncDisposableStack, agent: Earlier): Promise<DynoServices> {
  const { dir, loop, others, log } = agent;
  const folders = await VolumeFolders.open(join(dir.path, 'volumes'), (err) =>
    log.warn({ err }, 'failed to finish an interrupted restore'),
  );
  const orders = await KeepOrders.open(dir.path, () => loop.changes.announce());
  const dynoTrash = await openDynoTrash(agent, folders);
  const files = oneOffFiles(agent, dynoTrash, (app) => unkept.look(app, ONE_OFF_LOOK_MS));
  const oneOffs = parts.use(createOneOffs(agent, folders, orders, files));
  loop.perform('oneOffLease', ({ dyno, event }) => oneOffs.onLease(dyno, event));
  const unkeptWatch = new UnkeptWatch({
    ...agent,
    self: agent.mesh.self,
    dynos: () => loop.state.dynos,
    environment: (life) => lifeEnvironment(life, agent.view(), agent.keys),
    report(dyno, found) {
      dynoTrash.noteFound(dyno, found);
      loop.dispatch({ tag: 'dyno', dyno, event: { tag: 'unkept', unkept: found } });
    },
  });
  const local = createLocalPeer(agent, oneOffs, folders, unkeptWatch);
  const { localPeer } = local;
  const dataKeeper = new DataKeeper({
    ...agent,
    localPeer,
    folders,
    orders,
    isRunning: (dyno) => !['gone', 'crashed'].includes(loop.state.dynos.get(dyno)?.state.tag ?? 'gone'),
    bytesAt: (dyno, paths) => unkeptWatch.bytesAt(dyno, paths),
    onSaved: (dyno, paths) => dynoTrash.noteSaved(dyno, paths),
  });
  const declared = openDeclared({
    ...agent,
    localPeer,
    orders,
    trash: dynoTrash,
    isUp: (dyno) => loop.state.dynos.get(dyno)?.state.tag === 'up',
    disposableIn: (app, release) => dynoEnvironment(app, release, '', agent.keys)[DISPOSABLE_VAR],
  });
  const keepFiles = async (dyno: DynoId): Promise<void> => {
    await declared.afterEnd(dyno);
    await dataKeeper.release(dyno);
  };
  const unkept: UnkeptFiles = openUnkeptFiles({
    ...agent,
    localPeer,
    watch: unkeptWatch,
    keeper: dataKeeper,
    trash: dynoTrash,
  });
  const linesSince = (): number => lastLinesSince(agent.view(), Date.now());
  const endings: AgentEndings = parts.use(
    new AgentEndings({
      ...agent,
      localPeer,
      linesSince,
      folder: join(dir.path, 'endings'),
      jobs: { runsOf: (job) => jobs.runsOf(job) },
      verdictChanges: () => loop.state.verdictChanges,
    }),
  );
  const tails = parts.use(new DynoTails({ ...agent, localPeer, endings, availableMiB }));
  const jobs = await openJobs(agent, oneOffs, tails);

  const releaseRunner = new ReleaseRunner({
    ...agent,
    localPeer,
    start: (app, release, request, size) => oneOffs.start(app, release, request, size),
    untilFree: (dyno) => oneOffs.volumeUsers.untilFree(dyno),
    stop: (dyno) => oneOffs.stop(dyno),
    peersForReplication: others,
    log: log.child({ component: 'releases' }),
  });
  loop.perform('release', (order) => releaseRunner.run(order));

  const lastLines = new LastLines({ localPeer, mesh: agent.mesh, tails, linesSince });
  const dynos = createDynoManager(agent, folders, orders, {
    oneOffs,
    releaseRunner,
    tails,
    usage: local.usage,
    declared,
    keepFiles,
    dynoTrash,
  });
  const unproven = performDynoEffects(agent, dynos);

  const isClaimed = (volume: VolumeId): boolean =>
    loop.state.dynos.values().some(({ slot }) => slot.volumes.some((each) => each.volume === volume));
  const replicas = openReplicas(agent, localPeer);
  const { freezer } = agent.runtime;
  const mirroring = await openMirrors(parts, {
    ...agent,
    localPeer,
    folders,
    freezer,
    dynos,
    keepOrders: () => orders.all(),
  });
  const volumes = new AgentVolumes({
    async stored() {
      await mustBeComplete(agent.dir.store);
      await agent.loop.drained;
      agent.closing.throwIfAborted();
    },
    ...agent,
    ...mirroring,
    replicas,
    localPeer,
    folders,
    onlineBackup: (ref, signal) => onlineBackup({ ...agent, localPeer }, ref, signal),
    readStill: (ref, reading) => stillTrees.read(ref, reading),
    // A copy right after `kith run` or `kith ps:stop` waits for the dyno's removal instead of failing.
    oneOffWith: (volume, mayWait) => oneOffs.volumeUsers.find(volume, mayWait ? 'command' : 'staying'),
    outwaitJobs: (volumes, say) => oneOffs.volumeUsers.outwait(volumes, agent.stopping, say),
    isUsed: (volume) =>
      dynos.isMounted(volume) ||
      oneOffs.volumeUsers.find(volume, 'mounted') !== null ||
      isClaimed(volume) ||
      orders.filling(volume) !== undefined,
    log: log.child({ component: 'volumes' }),
  });
  const stillTrees: StillTrees = new AgentStillTrees({
    ...agent,
    ...mirroring,
    localPeer,
    folders,
    freezer,
    dir: join(dir.path, 'volumes', '.still'),
  });
  return {
    ...local,
    ...mirroring,
    dynos,
    stillTrees,
    unproven,
    jobs,
    oneOffs,
    releaseRunner,
    lastLines,
    endings,
    tails,
    volumes,
    unkept,
    dynoTrash,
    unkeptWatch,
    dataKeeper,
    keepFiles,
    volumeAccess: {
      replacedPath: (volume) => folders.replacedPath(volume),
      hasLease: (volume, copy) => holdsLease(loop.state, { volume, copy }, now()),
      whileThawed: (folder, work) => freezer.starting([folder], work),
    },
    folderOf: (volume, copy) => folders.path(volume, copy),
    replicas,
    versions: openVersionSurvey(agent.mesh, (volume, copy) => folders.path(volume, copy)),
  };
}

function createOneOffs(
  agent: Earlier,
  folders: VolumeFolders,
  orders: KeepOrders,
  files: NonNullable<OneOffsParts['files']>,
): OneOffs {
  const { mesh, keys, loop, view } = agent;
  return new OneOffs({
    ...agent,
    self: mesh.self,
    environment: (app, release, name) => dynoEnvironment(app, release, name, keys),
    container: (app, type, slug) => withLocalLender(loop.state, dynoContainer(app, type, slug, keys)),
    volumesOf(dyno) {
      // The app may have changed while the dyno's slug was fetched.
      const app = view().apps.get(dyno.app.id) ?? dyno.app;
      const mounts = underOrders(
        loop.state,
        oneOffVolumes(view(), peerStatusesIn(loop.state), { ...dyno, app }),
      );
      return mounts.map((each) =>
        orders.filling(each.volume) === undefined ? each : { ...each, stopped: "is getting a dyno's files" },
      );
    },
    mountOf: volumeMounts(view, (volume, copy) => folders.path(volume, copy)),
    leases: new OneOffLeases({
      dispatch: (event) => loop.dispatch(event),
      whyUnleased: (mounts) => whyUnleased(loop.state, mounts),
      files: new LeaseFiles(agent.dir.leases, findMemoryDir(agent.runtime.kind === 'docker')),
    }),
    files,
    mayRemove: (fact) => mayRemove(agent, fact),
    onUnmounted: () => loop.changes.announce(),
    publish: (list, took) => loop.dispatch({ tag: 'oneOffs', list, took }),
  });
}

function createDynoManager(
  agent: Earlier,
  folders: VolumeFolders,
  orders: KeepOrders,
  {
    oneOffs,
    releaseRunner,
    tails,
    usage,
    declared,
    keepFiles,
    dynoTrash,
  }: Pick<DynoServices, 'oneOffs' | 'releaseRunner' | 'tails' | 'usage' | 'keepFiles' | 'dynoTrash'> & {
    readonly declared: Declared;
  },
): DynoManager {
  const { keys, loop, view } = agent;
  return new DynoManager({
    ...agent,
    tails,
    mountOf: volumeMounts(view, (volume, copy) => folders.path(volume, copy)),
    isInUse: (slot) => new Set(blobsOfSlot(slot)).isSubsetOf(slugsInUse(loop.state)),
    onStackRoom: agent.hostDocker.noteRoom,
    onUnmounted: () => loop.changes.announce(),
    onStart: ({ dyno, slot }) => expectDyno(dynoTrash, dyno, slot, Date.now()),
    hasOwnData: (dyno) => dynoTrash.hasData(dyno) || orders.of(dyno) !== undefined,
    async releaseFiles(dyno) {
      await keepFiles(dyno);
      await dynoTrash.take(dyno);
    },
    beforeStart: ({ dyno, slot }, signal) => declared.beforeStart(dyno, slot, signal),
    awaitsData: (slot) => orders.holdsBack(slot) || lacksDeclared(view(), slot),
    appName: (app) => view().apps.get(app)?.name,
    async makeCopy(app, volume, copy) {
      await folders.take(volume, copy, true);
      if (view().apps.get(app)?.volumes.get(volume)?.roles?.follower?.copy === copy)
        await folders.replaceVanished(volume, copy);
    },
    container: (slot) => withLocalLender(loop.state, slotContainer(slot, view(), keys)),
    leaseFiles: new LeaseFiles(agent.dir.leases, findMemoryDir(agent.runtime.kind === 'docker')),
    report: (dyno, event) => loop.dispatch({ tag: 'dyno', dyno, event }),
    environment: (life) => lifeEnvironment(life, view(), keys),
    onForeign(event) {
      releaseRunner.onRuntime(event);
      oneOffs.onRuntime(event);
    },
    onOutOfMemory: (dyno) => usage.onOutOfMemory(dyno, availableMiB()),
    onAvailable: (on, reason) => loop.dispatch({ tag: 'runtime', on, reason }),
    onIsolation: (sentence) => loop.dispatch({ tag: 'isolation', sentence }),
  });
}
