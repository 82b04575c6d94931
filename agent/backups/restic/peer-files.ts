/*
 * A repository on another host. Each operation uses one channel. The request is followed by the bytes to write, if any.
 * The result follows as a reply line with its length, and its bytes.
 */
import { Duplex, PassThrough } from 'node:stream';
import { z } from 'zod';
import { explain, PlatformError } from '../../../src/errors.ts';
import type { PeerId } from '../../../src/ids.ts';
import { backupFileName } from '../../../src/ledger/backups/backup-bodies.ts';
import { openStream } from '../../lib/peer-service/ask.ts';
import { readHead } from '../../lib/peer-service/read-head.ts';
import { formatReply, parseReply } from '../../lib/peer-service/reply-line.ts';
import { serveStream } from '../../lib/peer-service/serve.ts';
import { type PeerService, anyReply } from '../../lib/peer-service/service.ts';
import { mustReachPeer } from '../backup-service.ts';
import type { BackupParts } from '../parts.ts';
import { type RepositoryFiles, FILE_NAME, FOLDERS } from './repository-files.ts';

const OPEN_MS = 30_000;
/** Enough for one file on a slow link. */
const TRANSFER_MS = 30 * 60_000;

const fileShape = z.string().regex(FILE_NAME);
const operation = z.discriminatedUnion('do', [
  z.object({ do: z.literal('probe') }),
  z.object({ do: z.literal('destroy') }),
  z.object({ do: z.literal('list'), folder: z.enum(FOLDERS) }),
  z.object({ do: z.literal('size'), file: fileShape }),
  z.object({ do: z.literal('remove'), file: fileShape }),
  z.object({ do: z.literal('write'), file: fileShape }),
  z.object({
    do: z.literal('read'),
    file: fileShape,
    range: z.object({ start: z.int(), end: z.int() }).nullable(),
  }),
]);
const request = z.object({ path: z.string().nullable(), name: backupFileName, bytes: z.int(), operation });
const service: PeerService<z.infer<typeof request>> = { name: 'repository', request, reply: anyReply };
const probed = z.object({ roomBytes: z.number().nullable(), isVersioned: z.boolean() });
const listed = z.array(z.object({ name: z.string(), size: z.number() }));

type Operation = z.infer<typeof operation>;
/** `path` is null for the host's data directory. */
export type PlaceOnHost = { readonly path: string | null; readonly name: string };

export function peerFiles(
  parts: BackupParts,
  peer: PeerId,
  place: PlaceOnHost,
  signal: AbortSignal,
): RepositoryFiles {
  const ask = async (asked: Operation, body: Buffer = Buffer.alloc(0)): Promise<Buffer> => {
    mustReachPeer(parts, peer);
    const head = { ...place, bytes: body.length, operation: asked };
    const { channel } = await openStream(parts.mesh, peer, service, head, { withinMs: OPEN_MS, signal });
    using _ = setTimeout(() => channel.destroy(), TRANSFER_MS);
    try {
      channel.end(body);
      const outcome = parseReply('wrapped', await readHead(channel, TRANSFER_MS));
      if ('error' in outcome) throw PlatformError.fromRecord(outcome.error);
      return await readExactly(channel, Number(outcome.value));
    } finally {
      channel.destroy();
    }
  };
  const json = async (asked: Operation): Promise<unknown> => JSON.parse(String(await ask(asked)));
  return {
    probe: async () => probed.parse(await json({ do: 'probe' })),
    list: async (folder) => listed.parse(await json({ do: 'list', folder })),
    size: async (file) =>
      z
        .number()
        .nullable()
        .parse(await json({ do: 'size', file })),
    read: (file, range) => ask({ do: 'read', file, range }),
    write: async (file, bytes) => void (await ask({ do: 'write', file }, bytes)),
    remove: async (file) => void (await ask({ do: 'remove', file })),
    destroy: async () => void (await ask({ do: 'destroy' })),
  };
}

export function servePeerFiles({ mesh }: BackupParts, open: (place: PlaceOnHost) => RepositoryFiles): void {
  serveStream(mesh, service, (asked) => {
    const writable = new PassThrough();
    const readable = new PassThrough();
    void readExactly(writable, asked.bytes)
      .then((body) => perform(open(asked), asked.operation, body))
      .then((result) => {
        const bytes = Buffer.isBuffer(result) ? result : Buffer.from(JSON.stringify(result ?? null));
        readable.write(formatReply('wrapped', { value: bytes.length }));
        return readable.end(bytes);
      })
      .catch((cause: unknown) => {
        const error =
          cause instanceof PlatformError ? cause : new PlatformError('unavailable', explain(cause));
        readable.end(formatReply('wrapped', { error: error.toRecord() }));
      });
    return { reply: null, both: Duplex.from({ writable, readable }).on('error', () => undefined) };
  });
}

function perform(files: RepositoryFiles, asked: Operation, body: Buffer): Promise<unknown> {
  if (asked.do === 'list') return files.list(asked.folder);
  if (asked.do === 'read') return files.read(asked.file, asked.range);
  if (asked.do === 'write') return files.write(asked.file, body);
  return 'file' in asked ? files[asked.do](asked.file) : files[asked.do]();
}

async function readExactly(stream: Duplex, length: number): Promise<Buffer> {
  const bytes = Buffer.concat(await stream.toArray());
  if (bytes.length === length) return bytes;
  throw new PlatformError('unavailable', `The link broke after ${bytes.length} of ${length} bytes`);
}
