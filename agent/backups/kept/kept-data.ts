/*
 * Kept data is opened like a rollback: a scratch server in a one-off dyno gets a copy of the folder and dumps one
 * database, and that dump is loaded into another add-on.
 */
import { mustFindApp } from '../../../src/api/app.ts';
import type { KeptCopyResource, KeptDataResource } from '../../../src/api/data/kept-copy.ts';
import { mustFindVolume } from '../../../src/api/data/volume.ts';
import { isoTime } from '../../../src/api/time.ts';
import { SERVER_VOLUME, serverKind } from '../../../src/databases/servers.ts';
import { PlatformError } from '../../../src/errors.ts';
import { mustFitLoad, scratchHosts } from '../../../src/history/rollback-room.ts';
import type { PeerId } from '../../../src/ids.ts';
import type { AddonConfig, AddonProvider } from '../../../src/interfaces/addon-provider.ts';
import type { KeptData, KeptSource } from '../../../src/interfaces/kept-data.ts';
import type { Addon } from '../../../src/ledger/addons/addon-types.ts';
import { lostMsOf } from '../../../src/ledger/events/lost-writes.ts';
import { appOfKept, copyOfKept, timeOfKept, volumeOfKept } from '../../lib/files/kept-folders.ts';
import { askPeer, openStream } from '../../lib/peer-service/ask.ts';
import { serveStream, type StreamReply } from '../../lib/peer-service/serve.ts';
import { within } from '../../lib/waiting/within.ts';
import { backupDeadline, isPeerAlive, type BackupParts, type Chunks } from '../parts.ts';
import { spool } from '../temporary-blob.ts';
import { answerKept, keptService, listReply, readReply, type KeptRequest } from './kept-service.ts';
import { extraServerOf } from '../../../src/databases/redis/extra-servers.ts';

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

  async list(): Promise<KeptDataResource> {
    const { localPeer, mesh } = this.#parts;
    const silent: string[] = [];
    const lists = localPeer.peers().map(async ({ peer: id, facts }): Promise<readonly KeptCopyResource[]> => {
      const peer = { id, name: facts?.name ?? mesh.nameOf(id) };
      const answer = isPeerAlive(this.#parts, id)
        ? await this.#ask(id, { do: 'list' }, LIST_MS).catch(() => null)
        : null;
      if (answer === null) silent.push(peer.name);
      return listReply.parse(answer?.reply ?? []).map((folder) => {
        const app = appOfKept(localPeer.view(), folder);
        const [volume, at] = [volumeOfKept(app, folder), timeOfKept(folder)];
        const lostMs = lostMsOf(localPeer.view().timeline, copyOfKept(folder));
        return {
          ...folder,
          peer,
          app: app === undefined ? null : { id: app.id, name: app.name },
          volume: volume === undefined ? null : { id: volume.id, name: volume.name },
          kept_at: at === null ? null : isoTime(at),
          ...(lostMs !== null && { lost_seconds: lostMs / 1_000 }),
        };
      });
    });
    return { copies: (await Promise.all(lists)).flat(), silent_peers: silent.sort() };
  }

  async load(
    { id, peer, engine }: KeptCopyResource,
    from: Addon,
    into: Addon,
    cancel: AbortSignal,
  ): Promise<void> {
    const { localPeer, addons } = this.#parts;
    const extra = extraServerOf(localPeer.view(), from.id);
    const server = extra !== null && extra.volumes.size > 0 ? extra.id : addons.serverApp(from.service);
    if (server === null || engine === null || serverKind(from.service)?.engine !== engine)
      throw new PlatformError(
        'invalid_params',
        `The kept copy "${id}" is not from the server of "${from.name}"`,
        { hint: 'See `kith kept`' },
      );
    const signal = AbortSignal.any([cancel, backupDeadline(this.#parts)]);
    const volume = mustFindVolume(mustFindApp(localPeer.view(), server), SERVER_VOLUME.name);
    const { reply, out: input } = await this.#ask(peer.id as PeerId, { do: 'read', id }, WALK_MS);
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

  async destroy({ id, peer }: KeptCopyResource): Promise<void> {
    await this.#ask(peer.id as PeerId, { do: 'destroy', id }, WALK_MS);
  }

  async #ask(peer: PeerId, request: KeptRequest, withinMs: number): Promise<StreamReply<unknown>> {
    const { localPeer, mesh, dir, name, closing: signal } = this.#parts;
    const late = (): Error => new PlatformError('timeout', `The disk of "${name}" does not answer`);
    if (peer === localPeer.self) return within(answerKept(dir.path, request), withinMs, late);
    if (request.do !== 'read')
      return { reply: await askPeer(mesh, peer, keptService, request, { withinMs, signal }) };
    const { reply, channel } = await openStream(mesh, peer, keptService, request, { withinMs, signal });
    return { reply, out: channel };
  }
}
