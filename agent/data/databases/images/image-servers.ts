/*
 * A running server is dumped from any host, through its dyno. Loads, and dumps of copies, run on the host of the volume
 * (image-host.ts), which has the image and the trash.
 */
import { isAlive } from '../../../../src/api/survival/live-copy.ts';
import { passwordWarning } from '../../../../src/data/databases/images/plan-sql-restore.ts';
import type { PeerId } from '../../../../src/ids.ts';
import type {
  ImageServers,
  ServerCopy,
  ServerRef,
  SqlLoad,
  SqlOutcome,
  SqlRestore,
  StoredData,
} from '../../../../src/interfaces/image-servers.ts';
import { writerOf } from '../../../../src/ledger/volumes/holders.ts';
import type { ImageServer } from '../../../../src/lib/databases/image-servers.ts';
import { mustHaveFormat } from '../../../../src/upgraded.ts';
import { askPeer, openStream } from '../../../lib/peer-service/ask.ts';
import { serveStream } from '../../../lib/peer-service/serve.ts';
import type { ImageHost } from './image-host.ts';
import { type ImageParts, type ImageRequest, imageService, outcomeReply, WORK_MS } from './image-service.ts';

type Chunks = AsyncIterable<Uint8Array>;

const FORMAT_WITH_IMAGE_SQL = 24;

export class AgentImageServers implements ImageServers {
  readonly #parts: ImageParts;
  #host: Promise<ImageHost> | undefined;

  constructor(parts: ImageParts) {
    this.#parts = parts;
  }

  serve(): void {
    serveStream(this.#parts.mesh, imageService, async (request) => (await this.#here()).answer(request));
  }

  async client(server: ImageServer): Promise<readonly string[]> {
    return (await import('./image-dyno.ts')).clientArgv(server);
  }

  async *dump(server: ServerRef, database: string | null, signal: AbortSignal): Chunks {
    const { ImageDyno } = await import('./image-dyno.ts');
    const dyno = new ImageDyno(
      this.#parts.localPeer,
      server,
      AbortSignal.any([signal, AbortSignal.timeout(WORK_MS)]),
    );
    await dyno.survey();
    yield* dyno.dump(database);
  }

  async dumpCopy(copy: ServerCopy, database: string | null): Promise<Chunks> {
    const { localPeer, mesh, closing } = this.#parts;
    const volume = copy.origin && localPeer.view().apps.get(copy.origin.app)?.volumes.get(copy.origin.volume);
    // The backup of a lost host's data matters most, and any host can fetch the image.
    const isFit =
      volume != null &&
      isAlive(localPeer.peers(), writerOf(volume)) &&
      localPeer.view().format >= FORMAT_WITH_IMAGE_SQL;
    if (!isFit || writerOf(volume) === localPeer.self) return await (await this.#here()).dump(copy, database);
    const options = {
      withinMs: WORK_MS,
      signal: AbortSignal.any([closing]),
      host: mesh.nameOf(writerOf(volume)),
    };
    return (await openStream(mesh, writerOf(volume), imageService, { do: 'dump', copy, database }, options))
      .channel;
  }

  async load(
    server: ServerRef,
    dump: StoredData,
    database: string | null,
    how: SqlLoad,
  ): Promise<readonly string[]> {
    return (await this.#change({ do: 'load', server, dump, database, ...how })).warnings;
  }

  restore(server: ServerRef, restore: SqlRestore): Promise<SqlOutcome> {
    return this.#change({ do: 'restore', server, ...restore });
  }

  async #change(request: Exclude<ImageRequest, { do: 'dump' }>): Promise<SqlOutcome> {
    const { localPeer, mesh, closing } = this.#parts;
    const { ImageDyno } = await import('./image-dyno.ts');
    const { app, server } = new ImageDyno(localPeer, request.server, closing);
    const { volume } = server;
    const peer: PeerId = volume === null ? localPeer.self : writerOf(volume);
    if (peer === localPeer.self)
      return outcomeReply.parse((await (await this.#here()).answer(request)).reply);
    // During an upgrade, an app's own archive must still restore.
    if (request.do === 'restore' && request.triesLogin && localPeer.view().format < FORMAT_WITH_IMAGE_SQL)
      return { isLoaded: false, warnings: [passwordWarning(app)] };
    mustHaveFormat(localPeer.view(), FORMAT_WITH_IMAGE_SQL, 'load SQL into a server on another host');
    const options = { withinMs: WORK_MS, signal: AbortSignal.any([closing]), host: mesh.nameOf(peer) };
    return outcomeReply.parse(await askPeer(mesh, peer, imageService, request, options));
  }

  #here(): Promise<ImageHost> {
    return (this.#host ??= import('./image-host.ts').then((loaded) => new loaded.ImageHost(this.#parts)));
  }
}
