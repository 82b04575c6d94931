/* Lists, sends and deletes all that a host has set aside: its trash, kept data, unclear changes and cloned volumes. */
import { lstat } from 'node:fs/promises';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { z } from 'zod';
import { run, UNTIL_STUCK } from '../../../../outside/run.ts';
import { folderQueryShape } from '../../../../src/api/endpoints/files.ts';
import { messageOf, notFound, PlatformError } from '../../../../src/errors.ts';
import { tarOutput } from '../../../lib/archives/folder-tar.ts';
import {
  deleteCopy,
  hasSingleFiles,
  idOfFolder,
  keptFolders,
  listedFolders,
  type LocalCopy,
  localCopy,
  setAsideFolders,
} from '../../../lib/files/disk-copies.ts';
import type { StreamReply } from '../../../lib/peer-service/serve.ts';
import { anyReply, type PeerService } from '../../../lib/peer-service/service.ts';
import { readEntry } from '../browsing/disk-files.ts';
import { heldPaths } from './held-paths.ts';
import { trashedShape } from '../../../lib/files/dyno-copy-note.ts';
import type { TrashedData } from '../../../../src/lib/reports/unkept-data.ts';

const request = z.discriminatedUnion('do', [
  /** Without `all`, it lists only `.kept`. */
  z.object({ do: z.literal('list'), all: z.boolean().optional(), id: z.string().optional() }),
  z.object({ do: z.enum(['read', 'destroy']), id: z.string() }),
  z.object({ do: z.literal('download'), id: z.string(), path: folderQueryShape.shape.path }),
]);
export type KeptRequest = z.infer<typeof request>;

export const keptService: PeerService<KeptRequest> = { name: 'kept-data', request, reply: anyReply };
export const listReply = z.array(
  z.object({
    id: z.string(),
    path: z.string(),
    engine: z.enum(['postgresql', 'redis']).nullable(),
    folder: z.string(),
    isEmpty: z.boolean().optional(),
    madeAt: z.number().optional(),
    files: z.object({ paths: z.array(z.string()), hasMore: z.boolean() }).optional(),
    trashed: trashedShape.optional(),
  }),
);
/** A tar archive of the database's folder follows. */
export const readReply = z.object({ sizeMiB: z.number() });

const PATHS_LISTED_MAX = 3;
/** A reply to a peer may have 1 MiB. */
const PATHS_BYTES_MAX = 200_000;
/** On a slow disk, the older copies are listed without their paths. */
const PATHS_MS = 2_500;

export async function answerKept(dataDir: string, asked: KeptRequest): Promise<StreamReply<unknown>> {
  if (asked.do === 'list' && asked.all !== true) return { reply: await keptFolders(dataDir) };
  const all = await setAsideFolders(dataDir);
  const folders = asked.id === undefined ? all : all.filter((each) => idOfFolder(each) === asked.id);
  if (asked.do === 'list')
    return {
      reply: await Array.fromAsync(
        described(dataDir, folders, asked.id === undefined ? PATHS_LISTED_MAX : Infinity),
      ),
    };
  if (folders[0] === undefined) throw notFound('copy', `The kept copy "${asked.id}" is gone`);
  const { path, engine } = await localCopy(dataDir, folders[0]);
  if (asked.do === 'download') {
    const { out, ...reply } = await readEntry(path, asked.path);
    return { reply, out };
  }
  try {
    if (asked.do === 'destroy') return { reply: await deleteCopy(path).then(() => null) };
    const data = join(path, engine ?? '');
    const size = await run('du', ['-sm', '--apparent-size', data], UNTIL_STUCK);
    return {
      reply: { sizeMiB: Number.parseInt(size, 10) },
      out: Readable.from(tarOutput(data), { objectMode: false }),
    };
  } catch (cause) {
    throw new PlatformError('conflict', `Cannot ${asked.do} ${path}: ${messageOf(cause)}`, {
      hint: "Check that host's disk, and the owner of the files",
      cause,
    });
  }
}

async function* described(
  dataDir: string,
  folders: readonly string[],
  pathsMax: number,
): AsyncGenerator<LocalCopy> {
  const signal = AbortSignal.timeout(PATHS_MS);
  let bytes = 0;
  async function withFiles(copy: LocalCopy): Promise<LocalCopy> {
    const files = { paths: [] as string[], hasMore: true };
    let madeAt: number | undefined;
    try {
      signal.throwIfAborted();
      madeAt = Math.floor((await lstat(copy.path)).mtimeMs);
      for await (const path of heldPaths(copy, signal)) {
        bytes += Buffer.byteLength(JSON.stringify(path));
        if (files.paths.length === pathsMax || bytes > PATHS_BYTES_MAX) return { ...copy, madeAt, files };
        files.paths.push(path);
      }
      files.hasMore = false;
    } catch {
      // The copy is still listed if the time is over, or if a folder cannot be read.
    }
    return { ...copy, madeAt, files };
  }
  for (const folder of listedFolders(folders)) {
    const copy = await localCopy(dataDir, folder);
    if (copy.trashed !== undefined && pathsMax !== Infinity) {
      const trashed = briefly(copy.trashed);
      bytes += Buffer.byteLength(JSON.stringify(trashed));
      yield { ...copy, trashed: bytes > PATHS_BYTES_MAX ? undefined : trashed };
    } else yield hasSingleFiles(folder) ? await withFiles(copy) : copy;
  }
}

/** A list shows no more than this, and one path beyond it tells that there are more. */
function briefly({ kept, lost, isLeft }: TrashedData): TrashedData {
  const first = <T>(list: readonly T[]): readonly T[] => list.slice(0, PATHS_LISTED_MAX + 1);
  return {
    isLeft,
    kept: first(kept).map((data) => ({ ...data, databases: first(data.databases) })),
    lost: first(lost).map(({ data, why }) => ({ data: { ...data, databases: first(data.databases) }, why })),
  };
}
