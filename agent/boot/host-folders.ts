import { realpath } from 'node:fs/promises';
import { z } from 'zod';
import type { FolderCheck, HostFolders } from '../../src/interfaces/host-folders.ts';
import type { LocalPeer } from '../../src/interfaces/local-peer.ts';
import { folderPlace } from '../../src/ledger/folders/folder-area.ts';
import type { Folders } from '../../src/ledger/folders/folder-types.ts';
import { isPlainPath } from '../../src/lib/limits/mount-paths.ts';
import { FolderWatch } from '../dynos/folders/folder-watch.ts';
import { startLookHelper } from '../dynos/folders/look-helper.ts';
import { LOOK_SECONDS_MAX } from '../dynos/folders/look-script.ts';
import { Looker } from '../dynos/folders/looker.ts';
import { BY_KITH } from '../lib/by-kith.ts';
import { askPeer } from '../lib/peer-service/ask.ts';
import { serve } from '../lib/peer-service/serve.ts';
import type { PeerService } from '../lib/peer-service/service.ts';
import type { AgentContext } from './context.ts';

const folderService: PeerService<{ readonly path: string }, FolderCheck> = {
  name: 'folder',
  request: z.object({ path: z.string().max(1_024).refine(isPlainPath) }),
  reply: z.object({
    state: z.string().max(64),
    place: folderPlace.optional(),
    share: z.string().nullish(),
    isEmpty: z.boolean().optional(),
  }),
};

export type FolderServices = {
  readonly watch: HostFolders;
  readonly sight: FolderWatch['sight'];
  readonly check: LocalPeer['checkFolder'];
  /** Starts to watch this host's folders, and to answer other peers. */
  readonly serve: (localPeer: Pick<LocalPeer, 'command'>) => void;
};

export async function openFolders(
  parts: AsyncDisposableStack,
  context: AgentContext,
  stackImage: string,
  hasDocker: () => boolean,
): Promise<FolderServices> {
  const { dir, loop, mesh, view } = context;
  let writer: Pick<LocalPeer, 'command'> | undefined;
  const watch = parts.use(
    new FolderWatch({
      looker: parts.use(new Looker(() => startLookHelper(stackImage, hasDocker()))),
      chores: context.chores,
      dataDir: await realpath(dir.path),
      report: (states) => queueMicrotask(() => loop.dispatch({ tag: 'folders', states })),
      record: async (name, place) =>
        writer?.command({ type: 'folder.set', name, host: mesh.self, place }, BY_KITH),
      log: context.log.child({ component: 'folders' }),
    }),
  );
  let seen: Folders = new Map();
  const follow = (): void => {
    const { folders } = view();
    if (folders === seen || folders.size + seen.size === 0) return;
    seen = folders;
    const own = [...folders].flatMap(([name, hosts]) => {
      const place = hosts.get(mesh.self);
      return place === undefined ? [] : [[name, place] as const];
    });
    watch.follow(new Map(own));
  };
  return {
    watch,
    sight: (name) => watch.sight(name),
    check: (peer, path) =>
      peer === mesh.self
        ? watch.check(path)
        : askPeer(mesh, peer, folderService, { path }, { withinMs: LOOK_SECONDS_MAX * 1_000 }),
    serve(localPeer) {
      writer = localPeer;
      serve(mesh, folderService, ({ path }) => watch.check(path));
      loop.changes.listen(follow);
      follow();
    },
  };
}
