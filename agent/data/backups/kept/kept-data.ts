/*
 * Kept data is opened like a rollback: a scratch server in a one-off dyno gets a copy of the folder and dumps one
 * database, and that dump is loaded into another add-on.
 */
import { serverKind } from '../../../../src/lib/databases/engines.ts';
import { mustFindApp } from '../../../../src/api/app.ts';
import { mustFindVolume } from '../../../../src/api/data/volume.ts';
import { SERVER_VOLUME } from '../../../../src/lib/databases/servers.ts';
import { PlatformError } from '../../../../src/errors.ts';
import { mustFitLoad, scratchHosts } from '../../../../src/data/wal-history/rollback-room.ts';
import type { PeerId } from '../../../../src/ids.ts';
import type { AddonConfig, AddonProvider } from '../../../../src/interfaces/addon-provider.ts';
import type { DiskCopies, DiskQuery, KeptData, KeptSource } from '../../../../src/interfaces/kept-data.ts';
import type { Addon } from '../../../../src/ledger/addons/addon-types.ts';
import { askPeer, openStream } from '../../../lib/peer-service/ask.ts';
import { serveStream, type StreamReply } from '../../../lib/peer-service/serve.ts';
import { within } from '../../../lib/waiting/within.ts';
import { backupDeadline, isPeerAlive, presentOf, type BackupParts, type Chunks } from '../parts.ts';
import { spool } from '../temporary-blob.ts';
import { answerKept, keptService, listReply, readReply, type KeptRequest } from './kept-service.ts';
import { extraServerOf } from '../../../../src/data/databases/redis/extra-servers.ts';
import type { FileContent } from '../../../../src/interfaces/file-browser.ts';
import type { DiskCopy } from '../../../../src/ledger/backups/copy-types.ts';
import type { LocalCopy } from '../../../lib/files/disk-copies.ts';
import { contentReply } from '../browsing/file-service.ts';
import { mustBeSpare } from '../../../../src/api/data/other-copy.ts';
import { untilProbed } from '../../../lib/waiting/until-probed.ts';

/** Short because the list of all copies waits for the slowest host. */
const SURVEY_MS = 5_000;
const LIST_MS = 10_000;
/** Measuring or deleting visits every file. */
const WALK_MS = 30 * 60_000;
const ACTION = 'open the kept data';

type KeptParts = BackupParts & {
  readonly addons: { providerOf(service: string): AddonProvider; configOf(addon: Addon): AddonConfig };
  readonly dump: (source: KeptSource, signal: AbortSignal) => Chunks;
};

export class AgentKeptData implements KeptData {
  readonly #parts: KeptParts;

  constructor(parts: KeptParts) {
    this.#parts = parts;
  }

  serve(): void {
    serveStream(this.#parts.mesh, keptService, (request) => answerKept(this.#parts.dir.path, request));
  }

  async list(query: DiskQuery, host?: PeerId): Promise<DiskCopies> {
    const { localPeer, mesh } = this.#parts;
    // A list names the silent hosts, but a restore needs this very copy.
    if (query.id !== undefined) await untilProbed(this.#parts, host);
    const silent: string[] = [];
    const asked = localPeer.peers().filter(({ peer }) => peer === (host ?? peer));
    const lists = asked.map(async ({ peer, facts }) => {
      const found = isPeerAlive(this.#parts, peer) ? await this.#listOn(peer, query).catch(() => null) : null;
      if (found === null) silent.push(facts?.name ?? mesh.nameOf(peer));
      return (found ?? []).map((copy): DiskCopy => ({ ...copy, kind: 'disk', peer }));
    });
    const copies = (await Promise.all(lists)).flat();
    return { copies: copies.filter(({ id }) => id === (query.id ?? id)), silent: silent.sort() };
  }

  async read({ id, peer }: DiskCopy, path: string): Promise<FileContent> {
    const { reply, out } = await this.#ask(peer, { do: 'download', id, path }, WALK_MS);
    if (out == null) throw new Error('A download has no stream');
    return { ...contentReply.parse(reply), out };
  }

  async load({ id, peer, engine }: DiskCopy, from: Addon, into: Addon, cancel: AbortSignal): Promise<void> {
    const { localPeer, addons } = this.#parts;
    const extra = extraServerOf(localPeer.view(), from.id);
    const server = extra !== null && extra.volumes.size > 0 ? extra.id : addons.serverApp(from.service);
    if (server === null || engine === null || serverKind(from.service)?.engine !== engine)
      throw new PlatformError(
        'invalid_params',
        `The kept copy "${id}" is not from the server of "${from.name}"`,
        { hint: 'See `kith backups`' },
      );
    const signal = AbortSignal.any([cancel, backupDeadline(this.#parts)]);
    const volume = mustFindVolume(mustFindApp(localPeer.view(), server), SERVER_VOLUME.name);
    const { reply, out: input } = await this.#ask(peer, { do: 'read', id }, WALK_MS);
    if (input == null) throw new Error('A read has no stream');
    using cleanup = new DisposableStack();
    cleanup.defer(() => void input.destroy());
    const { sizeMiB } = readReply.parse(reply);
    const hosts = scratchHosts(volume, localPeer.peers(), sizeMiB, ACTION);
    const source = { server, engine, addon: from.id, input, sizeMiB, hosts };
    await using dump = await spool(this.#parts, this.#parts.dump(source, signal));
    mustFitLoad(volume, localPeer.peers(), Math.ceil(dump.bytes / 1024 ** 2), ACTION);
    const provider = addons.providerOf(into.service);
    if (provider.refill === undefined) throw new Error('A built-in provider cannot load dumps');
    await provider.refill({ uuid: into.id, config: addons.configOf(into) }, dump.read(), signal);
  }

  async destroy(copy: DiskCopy): Promise<void> {
    const { id, peer } = copy;
    mustBeSpare(this.#parts.localPeer.view(), presentOf(this.#parts), copy);
    await this.#ask(peer, { do: 'destroy', id }, WALK_MS);
  }

  async #listOn(peer: PeerId, query: DiskQuery): Promise<readonly LocalCopy[]> {
    const withinMs = query.all && query.id === undefined ? SURVEY_MS : LIST_MS;
    const { reply } = await this.#ask(peer, { do: 'list', ...query }, withinMs);
    return listReply.parse(reply);
  }

  async #ask(peer: PeerId, request: KeptRequest, withinMs: number): Promise<StreamReply<unknown>> {
    const { localPeer, mesh, dir, name, closing: signal } = this.#parts;
    const late = (): Error => new PlatformError('timeout', `The disk of "${name}" does not answer`);
    if (peer === localPeer.self) return within(answerKept(dir.path, request), withinMs, late);
    if (request.do === 'list' || request.do === 'destroy')
      return { reply: await askPeer(mesh, peer, keptService, request, { withinMs, signal }) };
    const { reply, channel } = await openStream(mesh, peer, keptService, request, { withinMs, signal });
    return { reply, out: channel };
  }
}
