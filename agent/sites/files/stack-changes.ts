/*
 * How a host that has an earlier image of a stack gets the next one:
 *
 * 1. It asks a holder for the sum of the content. The holder declines if packing that content would give another blob, as
 *    for an image from `scripts/stack`.
 * 2. It downloads the missing chunks, as a site does from its office (file-fetcher.ts), and packs the content.
 * 3. If the result is not the wanted blob, the blob store downloads the whole.
 */
import { createReadStream } from 'node:fs';
import { pipeline } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { z } from 'zod';
import { relatedImages } from '../../../src/deploys/stack/related-images.ts';
import { PlatformError } from '../../../src/errors.ts';
import type { BlobId, PeerId } from '../../../src/ids.ts';
import type { BlobShortcut } from '../../../src/interfaces/blobs.ts';
import type { Mesh } from '../../../src/interfaces/mesh.ts';
import { fileService, type FileRequest } from '../../../src/sites/files/file-service.ts';
import { siteFile, type SiteFile } from '../../../src/sites/files/shipment.ts';
import { createSteadyZstd } from '../../lib/archives/steady-zstd.ts';
import { readZstd } from '../../lib/archives/zstd-files.ts';
import { askPeer, openStream } from '../../lib/peer-service/ask.ts';
import { serve, serveStream } from '../../lib/peer-service/serve.ts';
import { anyReply, type PeerService } from '../../lib/peer-service/service.ts';
import { blobIdShape } from '../../lib/peer-service/shapes.ts';
import { unlessLate } from '../../lib/waiting/unless-late.ts';
import type { Sender } from './ask-office.ts';
import type { FileParts } from './parts.ts';
import type { AgentSiteFiles } from './site-files.ts';

const ASK_MS = 30_000;
/** A holder reads the whole image once. It answers `late` meanwhile, for up to ten minutes. */
const [LATE_MS, ASKS_MAX] = [10_000, 60];
const OP_MS = 10_000;
const ATTEMPTS = 3;
const SAMPLE_BYTES = 256 * 1024;

type Description = SiteFile | 'late' | 'whole';
type Parts = Pick<FileParts, 'blobs' | 'localPeer' | 'closing' | 'log'> & {
  readonly mesh: Pick<Mesh, 'open' | 'nameOf' | 'serve'>;
};

const contentService: PeerService<{ readonly id: BlobId; readonly zstd: string }, Description> = {
  name: 'blob-content',
  request: z.object({ id: blobIdShape, zstd: z.string().max(64) }),
  reply: z.union([siteFile, z.enum(['late', 'whole'])]),
};
const chunksService: PeerService<{ readonly id: BlobId; readonly request: FileRequest }> = {
  name: 'blob-chunks',
  request: z.object({ id: blobIdShape, request: fileService.request }),
  reply: anyReply,
};

export class StackChanges implements BlobShortcut {
  readonly #parts: Parts;
  readonly #files: AgentSiteFiles;
  readonly #describing = new Map<BlobId, Promise<Description>>();

  constructor(parts: Parts, files: AgentSiteFiles) {
    this.#parts = parts;
    this.#files = files;
    serve(parts.mesh, contentService, async ({ id, zstd }) => {
      if (zstd !== process.versions['zstd']) return 'whole';
      const coming =
        this.#describing.get(id) ?? this.#describe(id).finally(() => this.#describing.delete(id));
      this.#describing.set(id, coming);
      return await unlessLate(coming, LATE_MS);
    });
    serveStream(parts.mesh, chunksService, async ({ id, request }, from) => {
      const { cache, sender } = await files.open();
      const file = cache.known(id);
      if (file === undefined) throw new PlatformError('not_found', `Blob "${id}" is not on this host`);
      return { reply: null, talk: (channel) => sender.send(from, file, request, channel) };
    });
  }

  knows(id: BlobId): boolean {
    return relatedImages(this.#parts.localPeer.view(), id).length > 0;
  }

  async untilKnown(id: BlobId, signal: AbortSignal): Promise<void> {
    await this.#parts.localPeer.when(() => this.knows(id), { withinMs: OP_MS, signal });
  }

  async fetch(id: BlobId, from: readonly PeerId[], signal: AbortSignal): Promise<void> {
    const { blobs, localPeer, mesh, log } = this.#parts;
    const former = relatedImages(localPeer.view(), id).find(
      (blob) => blobs.has(blob) && !blobs.damaged.has(blob),
    );
    if (former === undefined) return;
    const { cache, fetcher } = await this.#files.open();
    const waiting = [...from];
    let sum: string | null = null;
    for (let failures = 0, peer; failures < ATTEMPTS && (peer = waiting.shift()) !== undefined;) {
      const holder = peer;
      // A peer may lack the blob.
      const file = await this.#ask(holder, id, signal).catch(() => null);
      if (file === null) continue;
      sum = file.sum;
      // The whole download takes less room.
      if (
        await this.#files.mustHaveRoomFor(file, 'rebuild the stack').then(
          () => false,
          () => true,
        )
      )
        break;
      const office: Sender = (request, until) =>
        openStream(mesh, holder, chunksService, { id, request }, { withinMs: ASK_MS, signal: until });
      try {
        await fetcher.fetch(office, [file], [former], signal);
        return log.info(
          { blob: id, former, peer, isSame: blobs.has(id) },
          'rebuilt a stack from its changes',
        );
      } catch (err) {
        log.info({ blob: id, peer, err }, "cannot fetch a stack's changes");
        failures += 1;
        waiting.push(holder);
      }
    }
    // The whole download may need the room.
    if (sum !== null && !signal.aborted) await cache.remove(sum, 'draft', 'draft-list');
  }

  async #ask(peer: PeerId, id: BlobId, signal: AbortSignal): Promise<SiteFile | null> {
    const request = { id, zstd: process.versions['zstd'] ?? '' };
    for (let asks = 0; asks < ASKS_MAX; asks += 1) {
      const found = await askPeer(this.#parts.mesh, peer, contentService, request, {
        withinMs: ASK_MS,
        signal,
      });
      if (found !== 'late') return found === 'whole' ? null : found;
    }
    return null;
  }

  async #describe(id: BlobId): Promise<Description> {
    const { blobs, closing } = this.#parts;
    return (await packsAlike(blobs.path(id))) ? await this.#files.describeBlob(id, true, closing) : 'whole';
  }
}

/** Whether packing a blob's content again gives the same first bytes. */
async function packsAlike(path: string): Promise<boolean> {
  const sample = await buffer(createReadStream(path, { end: SAMPLE_BYTES - 1 }));
  let again = Buffer.alloc(0);
  // The loop receives the pipeline's error.
  for await (const more of pipeline(readZstd(path), createSteadyZstd(), () => {}) as AsyncIterable<Buffer>) {
    again = Buffer.concat([again, more]);
    if (again.length >= SAMPLE_BYTES) break;
  }
  return sample.equals(again.subarray(0, SAMPLE_BYTES));
}
