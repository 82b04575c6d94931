import { ENGINES, type DatabaseEngine } from '../../../../src/lib/databases/engines.ts';
import { buffer } from 'node:stream/consumers';
import { scriptsVersion, versionOfFiles } from '../../../../outside/server-scripts.ts';
import type { Server } from '../../../../src/api/servers/server-status.ts';
import { bundledScripts } from '../../../../src/lib/databases/bundled-scripts.ts';
import { judgeScripts, type ScriptsVerdict } from '../../../../src/data/databases/setup/judge-scripts.ts';
import type { AppId } from '../../../../src/ids.ts';
import type { Blobs } from '../../../../src/interfaces/blobs.ts';
import type { LocalPeer } from '../../../../src/interfaces/local-peer.ts';
import type { ServerScripts } from '../../../../src/interfaces/servers.ts';
import type { SlugRef } from '../../../../src/ledger/releases/release-types.ts';
import { watchedServers, type ServerApps } from '../../../../src/api/servers/watched-servers.ts';
import { unpackEntries } from '../../lib/tar-entries.ts';
import { readZstd } from '../../../lib/archives/zstd-files.ts';
import type { Chores } from '../../../lib/chores/chores.ts';
import {
  carriesPrograms,
  isFetchedFile,
  SCRIPTS_BYTES_MAX,
} from '../../../../src/data/databases/setup/fetched-programs.ts';

export type ReaderParts = { readonly localPeer: LocalPeer; readonly blobs: Pick<Blobs, 'fetch' | 'path'> };

const FETCH_MS = 5_000;
const EDITED: ScriptsVerdict = { tag: 'edited' };

export class ScriptReader implements ServerScripts {
  readonly #parts: ReaderParts;
  readonly #read = new Map<AppId, { readonly slug: SlugRef; readonly verdict: ScriptsVerdict }>();

  constructor(parts: ReaderParts) {
    this.#parts = parts;
  }

  /** Reads the servers' scripts in advance, because a diagnosis cannot wait for files. */
  keep(chores: Chores, addons: ServerApps): void {
    const { localPeer } = this.#parts;
    chores.keepEach({
      name: "read database servers' scripts",
      watch: () => [localPeer.view().apps, localPeer.view().providers],
      due: () =>
        watchedServers(localPeer.view(), localPeer.peers(), addons).filter(
          (server) => this.known(server) === null,
        ),
      workOf: ({ app }) => `read the scripts of ${app.name}`,
      run: (server) => this.read(server),
      // The hosts that store them may be off, which other problems report.
      everyMs: 10_000,
      atOnce: 1,
    });
  }

  known({ app }: Server): ScriptsVerdict | null {
    const [slug, read] = [bundledScripts(app), this.#read.get(app.id)];
    if (slug === null || (slug.bytes > SCRIPTS_BYTES_MAX && !carriesPrograms(app))) return EDITED;
    return read?.slug.id === slug.id && read.slug.commit === slug.commit ? read.verdict : null;
  }

  async read(server: Server): Promise<ScriptsVerdict | null> {
    const [slug, known] = [bundledScripts(server.app), this.known(server)];
    if (slug === null || known !== null) return known;
    const verdict = await this.#judge(server.engine, slug).catch(() => null);
    if (verdict !== null) this.#read.set(server.app.id, { slug, verdict });
    return verdict;
  }

  async #judge(engine: DatabaseEngine, slug: SlugRef): Promise<ScriptsVerdict> {
    const { blobs, localPeer } = this.#parts;
    const shipped = await scriptsVersion(engine);
    if (slug.commit === shipped) return { tag: 'current' };
    const others = localPeer
      .peers()
      .flatMap(({ peer, verdict }) => (verdict === 'alive' && peer !== localPeer.self ? peer : []));
    await blobs.fetch(
      slug.id,
      others,
      AbortSignal.timeout(FETCH_MS * Math.ceil(slug.bytes / SCRIPTS_BYTES_MAX)),
    );
    const files = new Map<string, Buffer>();
    let bytes = 0;
    for await (const { name, size, header, chunks } of unpackEntries(readZstd(blobs.path(slug.id)))) {
      const path = name.replace(/^(\.\/)?(app\/)?/, '');
      if (ENGINES[engine].isFetched && isFetchedFile(path)) {
        for await (const _ of chunks);
        continue;
      }
      bytes += size;
      if (bytes > SCRIPTS_BYTES_MAX || (header.type !== 'file' && header.type !== 'directory')) return EDITED;
      const content = await buffer(chunks);
      if (header.type === 'file') files.set(path, content);
    }
    const found = {
      version: versionOfFiles(files),
      names: [...files.keys()],
      start: files.get('start')?.toString() ?? '',
    };
    return judgeScripts(engine, slug, found, shipped);
  }
}
