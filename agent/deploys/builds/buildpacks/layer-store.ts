import { randomUUID } from 'node:crypto';
import { chown, mkdir, readdir, readFile, rename, stat, utimes } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { run, UNTIL_STUCK } from '../../../../outside/run.ts';
import { replaceFile } from '../../../../outside/replace.ts';
import { PlatformError } from '../../../../src/errors.ts';
import type { Blobs } from '../../../../src/interfaces/blobs.ts';
import { unpackTar } from '../../../lib/archives/unpack-tar.ts';
import { matchesId, mustMatchId } from '../../../lib/files/blob-hash.ts';
import { matchesSum, recordSum } from '../../../lib/files/folder-sum.ts';
import type { BuildpackStore } from './buildpack-store.ts';
import type { HostTools } from '../host-tools.ts';
import type { LayerWish } from './layer-wish.ts';
import { runInSandbox } from '../sandbox/run-in-sandbox.ts';
import type { Sandbox } from '../sandbox/sandbox.ts';
import { packSlug, slugArch, type Packed } from '../slug-pack.ts';
import { removeTree } from '../../../lib/files/remove-tree.ts';

/** A part of `/app` that many slugs share, such as Node.js. Built once by a bundled buildpack, never by app code. */
export type Layer = {
  /** Relative to `/app`, e.g. `.kith/node`. */
  readonly path: string;
  /** The read-only host folder with the layer's files. */
  readonly tree: string;
  /** The layer's blob. Packing may continue while the app builds. */
  readonly packed: Promise<PackedLayer>;
};

/** `arch` is the architecture of the layer's native code, or `any` if it has none. */
export type PackedLayer = Packed & { readonly arch: string };

export type LayerParts = {
  readonly sandbox: Sandbox;
  readonly tools: HostTools;
  readonly store: BuildpackStore;
  readonly env: Readonly<Record<string, string>>;
  readonly blobs: Pick<Blobs, 'has' | 'path' | 'write'>;
  readonly arch: string;
};

/** Stored next to a layer's tree and written last, so a tree without a record is incomplete. */
type LayerRecord = { readonly packed: PackedLayer | null };

// No app build runs as this user, which protects layers even without bubblewrap.
const LAYER_UID = 65_533;
// Enough for the Node versions that one peer's apps are likely to use. Each takes about 150 MB.
const LAYERS_KEPT = 5;

/** Caches layers by path and key, both unpacked (for builds) and as blobs (for dynos). Used by one build at a time. */
export class LayerStore {
  readonly #dir: string;
  readonly #workDir: string;

  readonly #parts: LayerParts;
  readonly #packing = new Set<Promise<PackedLayer>>();

  private constructor(dir: string, workDir: string, parts: LayerParts) {
    this.#dir = dir;
    this.#workDir = workDir;

    this.#parts = parts;
  }

  static async open(dir: string, workDir: string, parts: LayerParts): Promise<LayerStore> {
    await mkdir(dir, { recursive: true, mode: 0o711 });

    return new LayerStore(dir, workDir, parts);
  }

  /**
   * Returns the requested layer, building it if it is not cached.
   * @param print receives the output of that build
   */
  async get(wish: LayerWish, print: (line: string) => void, signal: AbortSignal): Promise<Layer> {
    const dir = join(this.#dir, `${basename(wish.path)}@${wish.key}`);
    const kept = await this.#kept(dir);
    const record = kept ?? (await this.#make(wish, dir, print, signal));
    const now = new Date();
    await utimes(join(dir, 'record'), now, now);
    const packed = this.#packedOf(dir, record, signal);
    this.#packing.add(packed);
    // The error surfaces when the slug is packed. A build that fails earlier never awaits it.
    void packed.catch(() => undefined).finally(() => this.#packing.delete(packed));
    return { path: wish.path, tree: join(dir, 'app', wish.path), packed };
  }

  /** Waits for packing to finish, then evicts the least recently used layers. */
  async settle(): Promise<void> {
    await Promise.allSettled(this.#packing);
    const used: { readonly dir: string; readonly at: number }[] = [];
    for (const name of await readdir(this.#dir)) {
      const dir = join(this.#dir, name);
      const record = await stat(join(dir, 'record')).catch(() => null);
      used.push({ dir, at: record?.mtimeMs ?? 0 });
    }
    const old = used.toSorted((a, b) => b.at - a.at).slice(LAYERS_KEPT);
    for (const { dir } of old) await removeTree(dir);
  }

  /** Returns the cached layer's record, restoring a damaged tree from the blob. Null if it must be rebuilt. */
  async #kept(dir: string): Promise<LayerRecord | null> {
    const record = await readRecord(dir);
    if (record === null || (await matchesSum(join(dir, 'app')))) return record;
    if (record.packed === null || !this.#parts.blobs.has(record.packed.id)) return null;
    const app = join(this.#workDir, `layer-${randomUUID()}`);
    await mkdir(app, { mode: 0o755 });
    try {
      const path = this.#parts.blobs.path(record.packed.id);
      await mustMatchId({ id: record.packed.id, path });
      await unpackTar(path, app, null);
    } catch {
      // The blob is corrupt, so rebuild the layer.
      await removeTree(app);
      return null;
    }
    return await this.#keep(dir, app, record);
  }

  /** Runs the buildpack's `bin/make-layer KEY DIR CACHE_DIR` without access to any app. */
  async #make(
    { buildpack, path, key }: LayerWish,
    dir: string,
    print: (line: string) => void,
    signal: AbortSignal,
  ): Promise<LayerRecord> {
    const { tools, env, store } = this.#parts;
    const sandbox = ownUser(this.#parts.sandbox);
    const work = join(this.#workDir, `layer-${randomUUID()}`);
    const inWork = (name: string): string => join(work, name);
    const app = inWork('app');
    const tree = join(app, path);
    await mkdir(work, { mode: 0o711 });
    try {
      await store.copyTo(buildpack, inWork('packs/own'), { allowed: [] }, signal, print);
      await mkdir(tree, { recursive: true, mode: 0o755 });
      const writable = [tree, ...['cache', 'home', 'tmp'].map(inWork)];
      for (const folder of writable) {
        await mkdir(folder, { recursive: true });
        if (sandbox.uid !== null) await chown(folder, sandbox.uid, sandbox.uid);
      }
      const command = {
        script: 'exec 2>&1; exec "$1/bin/make-layer" "$2" "$3" "$4"',
        args: [inWork('packs/own'), key, tree, inWork('cache')],
        env: { ...env, HOME: inWork('home'), TMPDIR: inWork('tmp') },
        writable,
        readable: [inWork('packs'), tools.bin, ...tools.targets],
        shown: [],
      };
      const { status } = await runInSandbox(sandbox, command, print, signal);
      if (status !== 0)
        throw new PlatformError('build_failed', `failed to build the layer "${key}" for ${path}.`);
      await closeToWriters(app);
      return await this.#keep(dir, app, { packed: null });
    } finally {
      await removeTree(work);
    }
  }

  async #keep(dir: string, app: string, record: LayerRecord): Promise<LayerRecord> {
    await removeTree(dir);
    await mkdir(dir, { mode: 0o711 });
    await rename(app, join(dir, 'app'));
    await recordSum(join(dir, 'app'));
    await this.#write(dir, record);
    return record;
  }

  async #packedOf(dir: string, record: LayerRecord, signal: AbortSignal): Promise<PackedLayer> {
    const { blobs, arch: hostArch } = this.#parts;
    const known = record.packed;
    if (
      known !== null &&
      blobs.has(known.id) &&
      (await matchesId({ id: known.id, path: blobs.path(known.id) }))
    )
      return known;
    const app = join(dir, 'app');
    const [blob, arch] = await Promise.all([packSlug(app, blobs, signal), slugArch(app, hostArch)]);
    const packed = { ...blob, arch };
    await this.#write(dir, { ...record, packed });
    return packed;
  }

  async #write(dir: string, record: LayerRecord): Promise<void> {
    await replaceFile(join(dir, 'record'), JSON.stringify(record), { isExpendable: true });
  }
}

/** Returns null if the record is missing, or truncated by a power cut. */
async function readRecord(dir: string): Promise<LayerRecord | null> {
  try {
    return JSON.parse(await readFile(join(dir, 'record'), 'utf8')) as LayerRecord;
  } catch {
    return null;
  }
}

function ownUser(sandbox: Sandbox): Sandbox {
  return sandbox.uid === null ? sandbox : { ...sandbox, uid: LAYER_UID };
}

/** Makes the folder owned by the agent and read-only for everyone else. */
async function closeToWriters(dir: string): Promise<void> {
  const uid = process.getuid?.();
  if (uid === 0) await run('chown', ['-hR', '0:0', '--', dir], UNTIL_STUCK);
  await run('chmod', ['-R', 'u+rwX,go-w,a+rX', '--', dir], UNTIL_STUCK);
}
