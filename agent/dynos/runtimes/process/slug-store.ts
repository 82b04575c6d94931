import { randomUUID } from 'node:crypto';
import { existsSync } from 'node:fs';
import { chown, mkdir, readdir, rename } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { run, UNTIL_STUCK } from '../../../../outside/run.ts';
import { messageOf, PlatformError } from '../../../../src/errors.ts';
import type { SlugFile, SlugFiles } from '../../../../src/interfaces/slug-files.ts';
import { unpackTar } from '../../../lib/archives/unpack-tar.ts';
import { Counter } from '../../../lib/counter.ts';
import { mustMatchId } from '../../../lib/files/blob-hash.ts';
import { SUM_PREFIX, matchesSum, recordSum } from '../../../lib/files/folder-sum.ts';
import { measureTar } from '../../../lib/archives/measure-tar.ts';
import { withRoom } from '../../../lib/files/keep-room.ts';
import { unlessMissing } from '../../../lib/files/disk.ts';
import { removeTree } from '../../../lib/files/remove-tree.ts';

/** Prefixes for the store's other directories. Slug ids never start with a dot. */
const UNFINISHED = '.unfinished-';
const SPARE = '.spare-';

/** The fields needed to unpack a slug. */
type Tree = Pick<SlugFiles, 'id' | 'path' | 'layers' | 'isChore'>;

/**
 * Unpacked slugs in DIR/slugs/ID. They are never modified: each dyno gets a copy. A prepared slug also has a spare
 * copy, so the first start after a failover needs only a rename instead of copying all of node_modules. Each layer is
 * unpacked once and hard-linked into the slugs that use it.
 *
 * Nothing here is synced. Instead, each agent compares a slug with its checksum before the first use.
 */
export class SlugStore {
  readonly #dir: string;
  readonly #unpackUid: number | null;
  readonly #unpacking = new Map<string, Promise<void>>();
  /** Slugs that this agent has unpacked or checked. */
  readonly #trusted = new Set<string>();
  /** Reference counts. A slug in use is not collected. */
  readonly #inUse = new Counter<string>();

  private constructor(dir: string, unpackUid: number | null) {
    this.#dir = dir;
    this.#unpackUid = unpackUid;
  }

  /** @param unpackUid user to unpack as if the agent is root, so that an archive cannot create device nodes */
  static async open(dir: string, unpackUid: number | null): Promise<SlugStore> {
    await mkdir(dir, { recursive: true, mode: 0o700 });
    const store = new SlugStore(dir, unpackUid);
    const names = await readdir(dir);
    await Promise.all(names.filter((name) => name.startsWith(UNFINISHED)).map((name) => store.#remove(name)));
    return store;
  }

  /** Unpacks the slug if necessary and creates its spare copy. */
  async prepare(slug: Tree, isDoubted: boolean = false): Promise<void> {
    if (isDoubted) this.#trusted.delete(slug.id);
    using _ = this.#inUse.hold(slug.id);
    const prepare = async (): Promise<void> => {
      await this.#unpackOnce(slug);
      await this.#makeSpare(slug.id);
    };
    if (slug.isChore !== true) return await prepare();
    const bytes = await this.#bytesToPrepare(slug);
    await withRoom({ action: "unpack an app's slug", dir: this.#dir, bytes, isChore: true }, prepare);
  }

  /** The spare copy shares no file with the slug and its layers. */
  async #bytesToPrepare(slug: Tree): Promise<number> {
    const lacks = (name: string): boolean => !existsSync(this.#path(name));
    let bytes = 0;
    for (const { id, path } of [...slug.layers, slug]) {
      const copies = Number(lacks(slug.id) && lacks(id)) + Number(lacks(SPARE + slug.id));
      if (copies > 0) bytes += copies * (await measureTar(path)).diskBytes;
    }
    return bytes;
  }

  /** Replaces the spare copy after a dyno has taken it. */
  async respare(id: string): Promise<void> {
    using _ = this.#inUse.hold(id);
    if (existsSync(this.#path(id))) await this.#makeSpare(id);
  }

  /** Moves the spare copy to `dest`, or copies the slug if there is no spare. */
  async copyTo(slug: Tree, dest: string): Promise<void> {
    using _ = this.#inUse.hold(slug.id);
    await this.#unpackOnce(slug);
    try {
      await rename(this.#path(SPARE + slug.id), dest);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') await removeTree(dest);
      await this.#copy(slug.id, dest);
    }
  }

  async #makeSpare(id: string): Promise<void> {
    const spare = this.#path(SPARE + id);
    if (existsSync(spare)) return;
    const copy = this.#path(`${UNFINISHED}${randomUUID()}`);
    await this.#copy(id, copy);
    try {
      await rename(copy, spare);
    } catch (error) {
      await removeTree(copy);
      // A concurrent call created the spare first, and a dyno may already have taken it.
      const { code } = error as NodeJS.ErrnoException;
      if (code !== 'ENOTEMPTY' && code !== 'EEXIST') throw error;
    }
  }

  async collect(keep: ReadonlySet<string>): Promise<void> {
    for (const name of await readdir(this.#dir)) {
      if (name.startsWith(UNFINISHED)) continue;
      const prefix = [SPARE, SUM_PREFIX].find((each) => name.startsWith(each)) ?? '';
      const id = basename(name.slice(prefix.length), '.new');
      if (!keep.has(id) && this.#inUse.get(id) === 0) await this.#discard(name);
    }
  }

  /** Renames first, so that a partly deleted slug never looks complete. */
  async #discard(name: string): Promise<void> {
    const gone = `${UNFINISHED}${randomUUID()}`;
    this.#trusted.delete(name);
    await unlessMissing(rename(this.#path(name), this.#path(gone)));
    await this.#remove(gone);
  }

  async #mend(slug: Tree): Promise<void> {
    const [tree, spare] = [this.#path(slug.id), SPARE + slug.id];
    const [isWhole, isSpareWhole] = await Promise.all([
      matchesSum(tree),
      matchesSum(this.#path(spare), tree),
    ]);
    if (!isSpareWhole) await this.#discard(spare);
    if (!isWhole) {
      // The new checksum must not cover a damaged layer.
      for (const { id } of slug.layers) this.#trusted.delete(id);
      await this.#unpack(slug);
    }
    this.#trusted.add(slug.id);
  }

  async #unpackOnce(slug: Tree): Promise<void> {
    if (this.#trusted.has(slug.id) && existsSync(this.#path(slug.id))) return;
    const running = this.#unpacking.get(slug.id) ?? this.#mend(slug);
    this.#unpacking.set(slug.id, running);
    try {
      await running;
    } finally {
      this.#unpacking.delete(slug.id);
    }
  }

  async #unpack({ id, path, layers }: Tree): Promise<void> {
    const unfinished = this.#path(`${UNFINISHED}${randomUUID()}`);
    await mkdir(unfinished, { mode: 0o755 });
    try {
      const uid = this.#unpackUid;
      if (uid !== null) await chown(unfinished, uid, uid);
      for (const layer of layers) await this.#linkLayer(layer, unfinished);
      await mustMatchId({ id, path });
      await unpackTar(path, unfinished, uid);
      await this.#discard(id);
      await rename(unfinished, this.#path(id));
      await recordSum(this.#path(id));
    } catch (cause) {
      await removeTree(unfinished);
      throw cause instanceof PlatformError ? cause : slugError(id, path, cause);
    }
  }

  /** Hard links are safe here: layers and slugs are never modified, and tar replaces files instead of overwriting. */
  async #linkLayer(layer: SlugFile, dir: string): Promise<void> {
    using _ = this.#inUse.hold(layer.id);
    await this.#unpackOnce({ ...layer, layers: [] });
    await run('cp', ['-alf', `${this.#path(layer.id)}/.`, dir], UNTIL_STUCK);
  }

  async #copy(id: string, dest: string): Promise<void> {
    try {
      // One process for the whole tree: a few thousand files take about 100 ms.
      await run('cp', ['-a', '--reflink=auto', this.#path(id), dest], UNTIL_STUCK);
    } catch (cause) {
      await removeTree(dest);
      throw slugError(id, this.#path(id), cause);
    }
  }

  #path(name: string): string {
    return join(this.#dir, name);
  }

  /** A damaged entry may refuse to go. Nothing uses an unfinished folder, and the next start tries again. */
  async #remove(name: string): Promise<void> {
    await removeTree(this.#path(name)).catch(() => undefined);
  }
}

function slugError(id: string, path: string, cause: unknown): PlatformError {
  const reason = messageOf(cause);
  const isFull = /ENOSPC|No space left/.test(reason);
  const hint = isFull ? 'Free some disk space on this host' : 'The slug may be damaged: deploy the app again';
  return new PlatformError(
    isFull ? 'disk_full' : 'internal',
    `Cannot unpack slug "${id}" from "${path}": ${reason}`,
    { hint, cause },
  );
}
