/* Opens the copy of a database server's volume as a test restore does: in a scratch folder, without a network. */
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { findFileSource } from '../../../../src/api/files/file-sources.ts';
import { PlatformError } from '../../../../src/errors.ts';
import type { DataSource } from '../../../../src/interfaces/backups.ts';
import type { FileBrowser } from '../../../../src/interfaces/file-browser.ts';
import type {
  OpenedCopy,
  ServerCopy,
  ServerRef,
  SqlCopies,
  StoredData,
} from '../../../../src/interfaces/image-servers.ts';
import type { ImageEngine } from '../../../../src/lib/databases/image-servers.ts';
import { usersOf } from '../../../../src/ledger/volumes/shares.ts';
import { unpackArchive } from '../../lib/volume-tar.ts';
import { findSource, readCopy } from '../copies/read-copy.ts';
import { filesOf } from '../copies/unpack-copy.ts';
import { type BackupParts, type Chunks, presentOf } from '../parts.ts';
import { surveyFolder } from '../test-restores/survey-folder.ts';
import { slugsOf, unlock } from '../test-restores/test-restore.ts';
import { openedCopy } from './opened-copy.ts';
import { arrived } from '../arrived.ts';

const VOLUME = 'volume';

export class AgentSqlCopies implements SqlCopies {
  readonly #parts: BackupParts;
  readonly #browser: Pick<FileBrowser, 'read'>;

  constructor(parts: BackupParts, browser: Pick<FileBrowser, 'read'>) {
    this.#parts = parts;
    this.#browser = browser;
  }

  async *read(data: StoredData): Chunks {
    const parts = this.#parts;
    if (data.tag === 'disk') {
      const source = await arrived(this.#parts, () =>
        findFileSource(parts.localPeer.view(), presentOf(parts), data.id),
      );
      yield* (await this.#browser.read(source, data.path)).out;
    } else yield* readCopy(parts, await this.#sourceOf(data), data.tag === 'copy' ? data.volume : null);
  }

  async open(
    { data, origin }: ServerCopy,
    into: ServerRef | null,
    signal: AbortSignal,
  ): Promise<OpenedCopy | null> {
    const parts = this.#parts;
    await using cleanUp = new AsyncDisposableStack();
    const scratch = cleanUp.use(await parts.volumes.restores.scratch());
    cleanUp.defer(() => unlock(scratch.path));
    const folder = join(scratch.path, 'files');
    const root = join(folder, VOLUME);
    await mkdir(root, { recursive: true });
    if (data.tag === 'copy')
      await filesOf(parts, await this.#sourceOf(data), data.volume)(root, () => undefined);
    else await unpackArchive(this.read(data), root, () => signal.throwIfAborted());
    await unlock(root);
    const found = (await surveyFolder(root, signal))
      .databases()
      .filter(
        (each): each is typeof each & { engine: ImageEngine } =>
          each.engine === 'mysql' || each.engine === 'postgresql',
      );
    const [server, other] = found;
    if (server === undefined) return null;
    // An upgrade leaves the old version's folder beside the new one.
    if (other !== undefined)
      throw new PlatformError(
        'precondition_failed',
        `Cannot read the backup's database: it has the files of several servers, in ${found.map(({ path }) => JSON.stringify(`/${path}`)).join(' and ')}`,
        { hint: 'Delete the unused folder from the volume, and make a new backup' },
      );
    const view = parts.localPeer.view();
    const owner = origin === null ? undefined : view.apps.get(origin.app);
    const volume = origin === null ? undefined : owner?.volumes.get(origin.volume);
    const users = [
      ...(owner && volume ? usersOf(view, owner, volume) : []),
      ...(into === null ? [] : [{ app: view.apps.get(into.app), type: into.type }]),
    ];
    const bench = { runtime: parts.runtime, folder, slugs: slugsOf(parts, users, signal), signal };
    const kept = cleanUp.move();
    return {
      ...openedCopy(bench, server.engine, join(VOLUME, server.path)),
      [Symbol.asyncDispose]: () => kept.disposeAsync(),
    };
  }

  async #sourceOf(data: Exclude<StoredData, { tag: 'disk' }>): Promise<DataSource> {
    if (data.tag === 'upload') return { kind: 'upload', blob: data.blob, peer: data.peer };
    return await arrived(this.#parts, () => findSource(this.#parts, data.id));
  }
}
