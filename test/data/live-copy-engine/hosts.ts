import { execFileSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { type BigIntStats, closeSync, fstatSync, mkdirSync, openSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Duplex } from 'node:stream';
import { pino } from 'pino';
import {
  namesIn,
  O_PATH,
  openHandle,
  openRoot,
  pathIn,
  pathOf,
  targetOf,
} from '../../../agent/data/lib/volume-files/handles.ts';
import { readXattrs } from '../../../agent/data/lib/volume-files/xattrs.ts';
import { openMirrorEngine } from '../../../agent/data/live-copy-engine/mirror-engine.ts';
import { readOpened } from '../../../agent/dynos/runtimes/freezing/opened-files.ts';
import type { PeerId, VolumeId } from '../../../src/ids.ts';
import type { Freezer } from '../../../src/interfaces/freezer.ts';
import type { MirrorEngine } from '../../../src/interfaces/mirrors.ts';

export type Host = 'a' | 'b' | 'c';

export const VOLUME = 'data' as VolumeId;
export const signal = new AbortController().signal;

/** Two or three engines, with links that a test can watch and cut. */
export class Hosts {
  readonly dir: string;
  a!: MirrorEngine;
  b!: MirrorEngine;
  c!: MirrorEngine;
  isAdmitted = true;
  freezes = 0;
  mapReadings = 0;
  pids: number[] = [];
  mapped = new Set<bigint>();
  /** Returns false to cut the link instead of delivering the bytes. */
  onWrite: (data: Buffer) => boolean = () => true;
  onFreeze: (limitMs: number) => unknown = () => undefined;
  onThaw: () => boolean = () => true;
  /** For a host that runs another version. */
  engines: Partial<Record<Host, typeof openMirrorEngine>> = {};
  readonly #handlers = new Map<string, (channel: Duplex, from: PeerId) => unknown>();

  constructor(dir: string) {
    this.dir = dir;
  }

  folder(host: Host, volume = VOLUME) {
    const path = join(this.dir, host, volume);
    mkdirSync(path, { recursive: true });
    return path;
  }

  feed(from: 'a' | 'b' = 'a', volumes = [VOLUME]) {
    const parts = volumes.map((volume) => ({
      volume,
      source: from,
      copy: 'm',
      folder: this.folder(from, volume),
    }));
    return this[from].feed((from === 'a' ? 'b' : 'a') as PeerId, parts);
  }

  mirrored(host: Host = 'b', volume = VOLUME) {
    return this[host].holdStill(volume, async (folder) => treeOf(folder));
  }

  async restart(...hosts: Host[]) {
    const freezer: Freezer = {
      mapped: async () => {
        this.mapReadings += 1;
        return this.mapped;
      },
      opened: async () => new Set(await readOpened(this.pids)),
      freeze: async (_, limitMs) => {
        this.freezes += 1;
        await this.onFreeze(limitMs);
        let wasStill: boolean | undefined;
        const thaw = async () => (wasStill ??= this.onThaw());
        return { mapped: this.mapped, thaw, [Symbol.asyncDispose]: async () => void (await thaw()) };
      },
    };
    for (const host of hosts) {
      await this[host]?.[Symbol.asyncDispose]();
      const engine = await (this.engines[host] ?? openMirrorEngine)({
        dir: join(this.dir, host),
        name: host,
        mesh: {
          serve: (_, handler) => void this.#handlers.set(host, handler),
          nameOf: String,
          open: async (to) => this.#connect(host as PeerId, to),
        },
        freezer,
        admits: () => this.isAdmitted,
        onChange: () => undefined,
        closing: signal,
        log: pino({ level: 'silent' }),
      });
      engine.serve();
      this[host] = engine;
    }
    return this;
  }

  async close() {
    for (const engine of [this.a, this.b, this.c]) await engine?.[Symbol.asyncDispose]();
    removeTree(this.dir);
  }

  #connect(from: PeerId, to: PeerId) {
    const end = (other: () => Duplex) =>
      new Duplex({
        read: () => undefined,
        write: (data: Buffer, _, done) => {
          if (this.onWrite(data)) other().push(data);
          else other().destroy();
          setImmediate(done);
        },
        destroy: (error, done) => {
          other().destroy();
          done(error);
        },
      });
    const near: Duplex = end(() => far);
    const far: Duplex = end(() => near);
    this.#handlers.get(to)?.(far, from);
    return near;
  }
}

export function removeTree(path: string) {
  execFileSync('sh', ['-c', 'chmod -Rf u+rwX "$0"; rm -rf "$0"', path]);
}

/** Everything that a copy must keep, by path. A second name of a file shows the first. */
export function treeOf(
  folder: string,
  sharesInode: (stats: BigIntStats) => boolean = () => true,
  follows: readonly string[] = [],
) {
  const tree: Record<string, string> = {};
  const firstNames = new Map<bigint, string>();
  const visit = (handle: number, path: string) => {
    const stat = fstatSync(handle, { bigint: true });
    const contents = stat.isFile()
      ? hash('sha1', readFileSync(pathOf(handle)))
      : stat.isSymbolicLink() && targetOf(handle);
    tree[path] =
      firstNames.get(stat.ino) ??
      [stat.mode.toString(8), stat.uid, stat.gid, stat.mtimeNs, contents, readXattrs(handle).join()].join(
        ' ',
      );
    if (sharesInode(stat)) firstNames.set(stat.ino, path);
    if (stat.isDirectory())
      for (const name of [...namesIn(handle)].sort()) {
        const isFollowed = follows.some((each) => `.${each}`.startsWith(`${path}/${name}/`));
        visit(
          isFollowed ? openSync(pathIn(handle, name), O_PATH) : openHandle(handle, name)!,
          `${path}/${name}`,
        );
      }
    closeSync(handle);
  };
  visit(openRoot(folder), '.');
  return tree;
}
