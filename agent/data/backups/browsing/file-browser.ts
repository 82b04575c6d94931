/*
 * The peer that takes a request checks the rights, and passes it to the host that can do the work (file-host.ts): the
 * one whose disk has the files, or for a restore the one that gets them. Content is streamed, and never stored on the way.
 */
import type { Readable } from 'node:stream';
import {
  type DiskSource,
  type FileSource,
  fileSourceResource,
} from '../../../../src/api/files/file-sources.ts';
import type {
  FileChangeResource,
  FileDeletionResource,
  FileSearchResource,
  FolderResource,
} from '../../../../src/api/files/file-types.ts';
import type { FolderQuery } from '../../../../src/api/files/folder-page.ts';
import { peerRef } from '../../../../src/api/peer-names.ts';
import { PlatformError } from '../../../../src/errors.ts';
import type { PeerId } from '../../../../src/ids.ts';
import type { FileBrowser, FileContent, Search, Upload } from '../../../../src/interfaces/file-browser.ts';
import type { VolumeRef } from '../../../../src/interfaces/volumes.ts';
import { writerOf } from '../../../../src/ledger/volumes/holders.ts';
import { askPeer, openStream } from '../../../lib/peer-service/ask.ts';
import { readHead } from '../../../lib/peer-service/read-head.ts';
import { parseReply } from '../../../lib/peer-service/reply-line.ts';
import { serveStream, type StreamReply } from '../../../lib/peer-service/serve.ts';
import { within } from '../../../lib/waiting/within.ts';
import { mustReachPeer } from '../backup-service.ts';
import { snapshotIn } from '../copies/read-copy.ts';
import { BACKUP_MS, isPeerAlive, ownedVolume } from '../parts.ts';
import { resticVersionOn } from '../restic/restic-hosts.ts';
import { type BrowserParts, FileHost } from './file-host.ts';
import {
  changeReply,
  contentReply,
  deletionReply,
  entriesReply,
  type FileRequest,
  fileService,
  type FindReply,
  findReply,
  folderReply,
  LIST_MS,
  LOOK_UP_MS,
  SILENCE_MS,
} from './file-service.ts';
import { type Searchable, searchFiles } from './search-files.ts';

/** A host that has only missed a probe, or whose agent has just restarted, is back within this time. */
const LINK_MS = 10_000;
/** Enough for terabytes on a slow link. A transfer that stalls ends by itself. */
const TRANSFER_MS = 14 * 24 * 3_600_000;
/** Time for a host to send what it has found when a search ends. */
const ANSWER_MS = 5_000;

export class AgentFileBrowser implements FileBrowser {
  readonly #parts: BrowserParts;
  readonly #host: FileHost;

  constructor(parts: BrowserParts) {
    this.#parts = parts;
    this.#host = new FileHost(parts, async ({ id, peer }, path) =>
      mustStream((await this.#ask(peer, { do: 'pack', source: id, path }, SILENCE_MS)).out),
    );
  }

  serve(): void {
    serveStream(this.#parts.mesh, fileService, (request) => this.#host.answer(request));
  }

  async list(source: FileSource, query: FolderQuery): Promise<FolderResource> {
    const { reply } = await this.#ask(
      await this.#readerOf(source),
      { do: 'list', source: source.id, ...query },
      LIST_MS,
    );
    return folderReply.parse(reply);
  }

  async read(source: FileSource, path: string): Promise<FileContent> {
    const withinMs = source.kind === 'backup' ? BACKUP_MS : SILENCE_MS;
    const { reply, out } = await this.#ask(
      await this.#readerOf(source),
      { do: 'read', source: source.id, path },
      withinMs,
    );
    return { ...contentReply.parse(reply), out: mustStream(out) };
  }

  async write({ id, peer }: DiskSource, upload: Upload, body: Readable): Promise<FileChangeResource> {
    const channel = mustStream(
      (await this.#ask(peer, { do: 'write', source: id, ...upload }, SILENCE_MS)).both,
    );
    try {
      if (body.errored !== null) throw body.errored;
      body.on('error', (error) => channel.destroy(error)).pipe(channel);
      const outcome = parseReply('wrapped', await readHead(channel, TRANSFER_MS));
      if ('error' in outcome) throw PlatformError.fromRecord(outcome.error);
      return changeReply.parse(outcome.value);
    } catch (cause) {
      if (cause instanceof PlatformError) throw cause;
      throw new PlatformError('unavailable', "The volume's host did not confirm the upload", {
        hint: 'Check the file, and try again',
        cause,
      });
    } finally {
      channel.destroy();
    }
  }

  async restore({ id }: FileSource, path: string | null, into: VolumeRef): Promise<FileChangeResource> {
    const writer = writerOf(ownedVolume(this.#parts, into).volume);
    return changeReply.parse(
      (await this.#ask(writer, { do: 'restore', source: id, path, into }, TRANSFER_MS)).reply,
    );
  }

  search(
    sources: readonly FileSource[],
    { name, seconds }: Search,
    signal: AbortSignal,
  ): Promise<FileSearchResource> {
    const view = this.#parts.localPeer.view();
    const searchable = (source: FileSource): Searchable => ({
      source: fileSourceResource(view, source),
      find: (withinMs) => this.#find(source, name, withinMs),
      lookUp: async (paths) => {
        const request: FileRequest = { do: 'lookUp', source: source.id, paths: [...paths] };
        return entriesReply.parse((await this.#ask(await this.#readerOf(source), request, LOOK_UP_MS)).reply);
      },
    });
    return searchFiles(sources.map(searchable), seconds * 1_000, signal);
  }

  async renameEntry({ id, peer }: DiskSource, path: string, to: string): Promise<FileChangeResource> {
    return changeReply.parse((await this.#ask(peer, { do: 'rename', source: id, path, to }, LIST_MS)).reply);
  }

  async delete({ id, peer }: DiskSource, path: string): Promise<FileDeletionResource> {
    return deletionReply.parse((await this.#ask(peer, { do: 'delete', source: id, path }, LIST_MS)).reply);
  }

  async undelete({ id, peer }: DiskSource, path: string): Promise<FileChangeResource> {
    return changeReply.parse((await this.#ask(peer, { do: 'undelete', source: id, path }, LIST_MS)).reply);
  }

  async #find(source: FileSource, name: string, withinMs: number): Promise<FindReply> {
    const reader = await this.#readerOf(source);
    const keeper = source.kind === 'backup' && source.copy.kind === 'scheduled' ? source.copy.peer : null;
    // Waiting for a host that is off would use up the time.
    mustReachPeer(this.#parts, keeper ?? reader);
    const request = { do: 'find', source: source.id, name, withinMs } as const;
    return findReply.parse((await this.#ask(reader, request, withinMs + ANSWER_MS)).reply);
  }

  /** A backup is best read on the host that keeps it. If no host is fit, this one tries and reports the reason. */
  async #readerOf(source: FileSource): Promise<PeerId> {
    if (source.kind !== 'backup') return source.peer;
    const parts = this.#parts;
    const [self, peers] = [parts.localPeer.self, parts.localPeer.peers()];
    const needsRestic = snapshotIn(source.copy, source.volume) !== undefined;
    for (const peer of new Set([source.copy.peer ?? self, self, ...peers.map((each) => each.peer)])) {
      if (!isPeerAlive(parts, peer)) continue;
      if (!needsRestic || (await resticVersionOn(parts, peer).catch(() => null)) !== null) return peer;
    }
    return self;
  }

  async #ask(peer: PeerId, request: FileRequest, withinMs: number): Promise<StreamReply<unknown>> {
    const { localPeer, mesh, closing } = this.#parts;
    const host = peerRef(localPeer.view(), peer).name;
    if (peer === localPeer.self) {
      const late = (): Error => new PlatformError('timeout', `The disk of "${host}" does not answer`);
      return within(this.#host.answer(request), withinMs, late, ({ out, both }) => (out ?? both)?.destroy());
    }
    await localPeer.when(() => isPeerAlive(this.#parts, peer), { withinMs: LINK_MS, signal: closing });
    mustReachPeer(this.#parts, peer);
    const options = { withinMs, host, signal: AbortSignal.any([closing]) };
    if (request.do !== 'read' && request.do !== 'pack' && request.do !== 'write')
      return { reply: await askPeer(mesh, peer, fileService, request, options) };
    const { reply, channel } = await openStream(mesh, peer, fileService, request, options);
    return { reply, out: channel, both: channel };
  }
}

function mustStream<T>(stream: T | null | undefined): T {
  if (stream == null) throw new Error('The reply has no stream');
  return stream;
}
