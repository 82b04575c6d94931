/*
 * Writer and holder each keep an index of the mirror: its nodes, their names and the sums of their contents.
 *
 * In a round, the writer compares what may have changed with its index while the app runs, and repeats that until
 * little is left. It then freezes the app for one last pass, whose changes wait in a spool until after the thaw.
 *
 * Changes travel in batches. The holder stores a batch, the writer commits its index under the batch's token, and then
 * confirms. So the holder can nearly always continue from the writer's token; if it cannot, it sends its own index.
 *
 * The holder keeps batches in a journal. Every few minutes, and before any use of the files, it applies them up to a
 * confirmed instant, and it can repeat that after a crash. A mirror without an instant has nothing to protect, so its
 * batches go straight into the files. docs/internals/formats.md has the details.
 */
import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import type { Logger } from 'pino';
import { PlatformError } from '../../../src/errors.ts';
import type { PeerId, VolumeId } from '../../../src/ids.ts';
import type { Freezer } from '../../../src/interfaces/freezer.ts';
import type { Mesh } from '../../../src/interfaces/mesh.ts';
import type { AskingMesh } from '../../lib/peer-service/ask.ts';
import type { MirrorEngine, MirrorPart } from '../../../src/interfaces/mirrors.ts';
import { type Chore, UNTIL_STUCK } from '../../lib/chores/chore-types.ts';
import { Semaphore } from '../../lib/waiting/semaphore.ts';
import { Bin, namesOf, unlessMissing } from '../../lib/files/disk.ts';
import { Feed } from './feed.ts';
import { FileThread } from './file-thread.ts';
import type { SourcePaths } from './files/source-files.ts';
import { Heartbeat } from './heartbeat.ts';
import { HeldRecords } from './held-records.ts';
import { Holder } from './holder.ts';
import { receiveFeed } from './receive-feed.ts';
import { RestingFeeds } from './resting-feeds.ts';
import { SharedTurn } from './shared-turn.ts';
import { forUsers, SERVICE, Wire } from './wire.ts';

export type MirrorEngineOptions = {
  /** The folder of the volumes. */
  readonly dir: string;
  /** This host's name. */
  readonly name: string;
  readonly mesh: AskingMesh & Pick<Mesh, 'serve'>;
  readonly freezer: Freezer;
  /** Asked when a feed connects, and before anything is stored. */
  readonly admits: (from: PeerId, part: MirrorPart) => boolean;
  /** Called after `held()` has changed. */
  readonly onChange: () => void;
  readonly closing: AbortSignal;
  readonly log: Logger;
};

const TAKEN = 'taken';
/** How long the index of a taken mirror waits for a feed, if the volume has no live copy. */
const TAKEN_KEPT_MS = 24 * 3_600_000;

export async function openMirrorEngine(
  options: MirrorEngineOptions,
): Promise<MirrorEngine & { serve(): void; readonly cleanUp: Chore }> {
  const { mesh, freezer, admits, onChange, log } = options;
  const disposing = new AbortController();
  const closing = AbortSignal.any([options.closing, disposing.signal]);
  const dir = join(options.dir, '.mirrors');
  const indexes = join(dir, 'sources');
  const bin = new Bin(dir, closing);
  const records = new HeldRecords(join(dir, 'held.json'));
  // The holder has a separate thread, so that its syncs never lengthen a freeze.
  const holder = new Holder(join(dir, 'held'), {
    records,
    bin,
    closing,
    onChange,
    log,
    thread: new FileThread(),
  });
  const [thread, turns] = [new FileThread(), new Semaphore(1)];
  const sending = {
    freezer,
    log,
    ownHost: options.name,
    thread,
    turns,
    sharedTurn: new SharedTurn(thread, turns),
  };
  const feeds = new Set<Feed>();
  const heartbeats = new Map<PeerId, Heartbeat>();
  const resting = new RestingFeeds();
  await bin.resume();
  await records.load();
  await holder.load();

  const takenIndex = (volume: VolumeId): string => join(indexes, `${volume}.${TAKEN}`);
  const feedsWith = (fits: (paths: SourcePaths) => boolean): Feed[] =>
    [...feeds].filter(({ paths }) => paths.some(fits));
  const close = (some: Iterable<Feed>): Promise<unknown> =>
    Promise.all(Array.from(some, (feed) => feed[Symbol.asyncDispose]()));
  const explain = (error: unknown): never => {
    throw forUsers(error, 'receiving');
  };

  return {
    cleanUp: {
      name: 'delete the files of former live copies',
      isDue: () => holder.hasLeftovers,
      untilNotDue: true,
      withinMs: UNTIL_STUCK,
      run: () => holder.deleteLeftovers(),
    },
    held: () => holder.held(),
    take: (volume, folder) => holder.take(volume, folder, takenIndex(volume)).catch(explain),
    setAside: (volume, folder) => holder.setAside(volume, folder).catch(explain),
    drop: (volume) => holder.drop(volume),
    holdStill: (volume, work, backup) => holder.holdStill(volume, work, backup),
    verifierOf: (copy) => [...feeds].map((feed) => feed.verifierOf(copy)).findLast(Boolean),
    feed(to, parts) {
      const volumes = parts.map(({ volume, source, copy, folder }) => ({
        part: { volume, source, copy },
        paths: { folder, index: join(indexes, `${volume}.${source}.${to}`), taken: takenIndex(volume) },
      }));
      const replaced = close(feedsWith(({ index }) => volumes.some(({ paths }) => paths.index === index)));
      const heartbeat = heartbeats.get(to) ?? new Heartbeat();
      heartbeats.set(to, heartbeat);
      const feed: Feed = new Feed({
        ...sending,
        heartbeat,
        volumes,
        host: mesh.nameOf(to),
        async connect(signal) {
          await replaced;
          closing.throwIfAborted();
          return mesh.open(to, SERVICE, signal);
        },
        onClosed: () => feeds.delete(feed),
      });
      feeds.add(feed);
      return feed;
    },
    async adopt(part, folder, at) {
      await close(feedsWith((paths) => paths.folder === folder));
      await holder.adopt(part, folder, await latestIndex(indexes, part.volume), at).catch(explain);
    },
    async collect(sources) {
      for (const name of await namesOf(indexes)) {
        const path = join(indexes, name);
        const [volume = '', source = ''] = name.split('.');
        const isWanted =
          source === TAKEN
            ? sources.has(volume) || Date.now() - (await mtimeOf(path)) < TAKEN_KEPT_MS
            : sources.has(source);
        if (!isWanted && feedsWith(({ index }) => index === path).length === 0) await bin.add(path);
      }
    },
    serve() {
      mesh.serve(SERVICE, (channel, peer) =>
        receiveFeed({
          wire: new Wire(channel, mesh.nameOf(peer)),
          holder,
          records,
          resting,
          onChange,
          admits: (part) => admits(peer, part),
        }).catch((err: unknown) =>
          log[err instanceof PlatformError || closing.aborted ? 'debug' : 'warn'](
            { peer, err },
            'feed of a live copy ended',
          ),
        ),
      );
    },
    async [Symbol.asyncDispose]() {
      disposing.abort(new PlatformError('unavailable', 'The agent is stopping'));
      await close(feeds);
      await holder[Symbol.asyncDispose]();
      await bin.emptied();
    },
  };
}

/** Any index will do, because the holder compares it with the files. The latest probably equals the new writer's. */
async function latestIndex(dir: string, volume: VolumeId): Promise<string | null> {
  const paths = (await namesOf(dir))
    .filter((name) => name.startsWith(`${volume}.`))
    .map((name) => join(dir, name));
  const times = await Promise.all(paths.map((path) => mtimeOf(join(path, 'index.db'))));
  return paths[times.indexOf(Math.max(...times))] ?? null;
}

async function mtimeOf(path: string): Promise<number> {
  return (await unlessMissing(stat(path)))?.mtimeMs ?? 0;
}
