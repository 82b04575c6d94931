import { join } from 'node:path';
import type { PeerId } from '../../src/ids.ts';
import type { Freezer } from '../../src/interfaces/freezer.ts';
import type { KeepOrder } from '../../src/interfaces/unkept-files.ts';
import type { LocalPeer } from '../../src/interfaces/local-peer.ts';
import type { MirrorEngine, MirrorPart } from '../../src/interfaces/mirrors.ts';
import { admitsFeed } from '../../src/data/live-copies/held-mirrors.ts';
import { openMirrorEngine } from '../data/live-copy-engine/mirror-engine.ts';
import { LostFolders } from '../data/live-copies/lost-folders.ts';
import { AgentMirrors } from '../data/live-copies/mirrors.ts';
import type { DynoManager } from '../peer/dyno-manager.ts';
import type { VolumeFolders } from '../data/volumes/volume-folders.ts';
import type { AgentContext } from './context.ts';
import type { HostServices } from './host-services.ts';
import { now } from '../peer/clock.ts';
import { LeaseFiles } from '../peer/lease-files.ts';
import { uptimeOf } from '../../src/step.ts';
import { onEachRoot, startOf } from '../../src/peer/patches/choose-root.ts';

export type MirrorServices = {
  readonly mirrors: AgentMirrors;
  readonly mirrorEngine: MirrorEngine & { serve(): void };
};

type Earlier = AgentContext &
  HostServices & {
    readonly localPeer: LocalPeer;
    readonly folders: VolumeFolders;
    readonly freezer: Freezer;
    readonly dynos: DynoManager;
    readonly keepOrders: () => readonly KeepOrder[];
  };

/** Connects the mirrors of volumes to the peer's state, its disk and its dynos. */
export async function openMirrors(parts: AsyncDisposableStack, agent: Earlier): Promise<MirrorServices> {
  const { dir, loop, view, folders, dynos } = agent;
  const log = agent.log.child({ component: 'mirrors' });
  const admits = (from: PeerId, part: Omit<MirrorPart, 'copy'>): boolean =>
    // A feed would make a deleted data directory again, or fill a bare mount point.
    loop.state.own.disk?.trouble !== 'missing' && admitsFeed(view(), from, part, folders.held());
  let heldChanges = 0;
  const engine = await openMirrorEngine({
    ...agent,
    dir: join(dir.path, 'volumes'),
    name: agent.config.name,
    admits,
    onChange() {
      heldChanges += 1;
      loop.changes.announce();
    },
    log,
  });
  agent.chores.keep(engine.cleanUp);
  const folderOf = folders.path.bind(folders);
  const lostFolders = new LostFolders({
    dir: join(dir.path, 'volumes', '.mirrors', 'folders'),
    folderOf,
    log,
  });
  await lostFolders.load();
  const mirrors = new AgentMirrors({
    ...agent,
    engine: parts.use(engine),
    async setAside(volume) {
      const copy = engine.held().find((each) => each.volume === volume)?.copy;
      if (copy !== undefined) await engine.setAside(volume, await folders.keptPath(volume, copy));
    },
    admits,
    heldChanges: () => heldChanges,
    countsDir: join(dir.path, 'volumes', '.mirrors', 'counts'),
    state: () => loop.state,
    uptime: () => uptimeOf(now()),
    dispatch: (event) => loop.dispatch(event),
    guardEnd: (dyno) => new LeaseFiles(dir.leases).read(dyno),
    folderOf,
    measure: (volume, copy) => folders.sizes.measured(volume, copy, agent.closing),
    lostFolders: parts.use(lostFolders),
    report: (facts) => loop.dispatch({ tag: 'mirrors', facts }),
    prepare: async (slot) => {
      const first = startOf(loop.state, slot, false).slot;
      await dynos.prefetch(first);
      for (const each of onEachRoot(loop.state, slot)) if (each.root !== first.root) dynos.warm(each);
    },
    log,
  });
  return { mirrors, mirrorEngine: engine };
}
