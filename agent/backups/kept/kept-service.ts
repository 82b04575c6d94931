import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { z } from 'zod';
import { run, UNTIL_STUCK } from '../../../outside/run.ts';
import { messageOf, notFound, PlatformError } from '../../../src/errors.ts';
import { tarOutput } from '../../lib/archives/folder-tar.ts';
import { keptFolders } from '../../lib/files/kept-folders.ts';
import type { StreamReply } from '../../lib/peer-service/serve.ts';
import { anyReply, type PeerService } from '../../lib/peer-service/service.ts';

const request = z.discriminatedUnion('do', [
  z.object({ do: z.literal('list') }),
  z.object({ do: z.enum(['read', 'destroy']), id: z.string() }),
]);
export type KeptRequest = z.infer<typeof request>;

export const keptService: PeerService<KeptRequest> = { name: 'kept-data', request, reply: anyReply };
export const listReply = z.array(
  z.object({ id: z.string(), path: z.string(), engine: z.enum(['postgresql', 'redis']).nullable() }),
);
/** A tar archive of the database's folder follows. */
export const readReply = z.object({ sizeMiB: z.number() });

export async function answerKept(dataDir: string, asked: KeptRequest): Promise<StreamReply<unknown>> {
  const folders = await keptFolders(dataDir);
  if (asked.do === 'list') return { reply: folders };
  const folder = folders.find(({ id }) => id === asked.id);
  if (folder === undefined) throw notFound('copy', `The kept copy "${asked.id}" is gone`);
  try {
    if (asked.do === 'destroy') return { reply: await rm(folder.path, { recursive: true }).then(() => null) };
    const data = join(folder.path, folder.engine ?? '');
    const size = await run('du', ['-sm', '--apparent-size', data], UNTIL_STUCK);
    return {
      reply: { sizeMiB: Number.parseInt(size, 10) },
      out: Readable.from(tarOutput(data), { objectMode: false }),
    };
  } catch (cause) {
    throw new PlatformError('conflict', `Cannot ${asked.do} ${folder.path}: ${messageOf(cause)}`, {
      hint: "Check that host's disk, and the owner of the files",
      cause,
    });
  }
}
