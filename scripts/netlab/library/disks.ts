import { globSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { must, run } from '../../lib/kith.ts';
import { LabDisk } from '../disk.ts';
import type { LabHost } from '../host.ts';

/** Reads count on the disks with the library, and writes on all. */
export type DiskUse = { readonly diskReadBytes: number; readonly writtenBytes: number };

/** Skips the photos' folders, whose names have two characters. */
const FORGET_VIDEOS = '-name ?? -prune -o -name *.mp4 -exec dd if={} iflag=nocache count=0 ;'.split(' ');
/** The images are sparse. This size gives ext4 four million inodes. */
const SIZE = '64G';

/** A large disk for each host's `volumes/` folder, and a USB disk for backups. */
export class LargeDisks implements AsyncDisposable {
  /** The mount point. Its image is in memory, because Kith would see that all images share one real disk. */
  readonly usb: string;
  readonly #labDir: string;
  readonly #memory: string;

  constructor(labDir: string) {
    this.#labDir = labDir;
    this.#memory = join(labDir, 'memory');
    this.usb = join(this.#memory, 'usb');
  }

  /** The mount point of a host's large disk. */
  of({ dir }: LabHost): string {
    return `${dir}.hdd`;
  }

  async plugUsb(): Promise<void> {
    mkdirSync(this.#memory);
    must(await run('mount', ['-t', 'tmpfs', 'netlab', this.#memory]));
    await new LabDisk(this.usb).format(SIZE);
  }

  /** Gives a host that is off two empty disks. */
  async format(host: LabHost, systemBytes: number): Promise<void> {
    await host.disk.format(`${Math.round(systemBytes / 1_024)}K`);
    await new LabDisk(this.of(host)).format(SIZE);
    await this.#attach(host);
  }

  /** Call this after `Lab.cutPower`, which knows only the system disk. */
  async loseCache(host: LabHost): Promise<void> {
    await new LabDisk(this.of(host)).loseCache();
    await this.#attach(host);
  }

  async destroy(host: LabHost): Promise<void> {
    await host.disk[Symbol.asyncDispose]();
    await new LabDisk(this.of(host))[Symbol.asyncDispose]();
  }

  /** Drops the videos from the cache, so that the disks notice who reads them. The result counts from now. */
  async watch(hosts: readonly LabHost[]): Promise<() => Promise<DiskUse>> {
    const large = hosts.map((host) => this.of(host));
    const all = [this.usb, ...large, ...hosts.map(({ dir }) => dir)];
    const count = async (): Promise<DiskUse> => {
      must(await run('sync', ['--file-system', ...all]));
      return {
        diskReadBytes: large.reduce((sum, at) => sum + new LabDisk(at).readBytes, 0),
        writtenBytes: all.reduce((sum, at) => sum + new LabDisk(at).writtenBytes, 0),
      };
    };
    const before = await count();
    // `find` fails if a file vanishes, but goes on.
    await run('find', [...large, ...FORGET_VIDEOS]);
    return async () => {
      const { diskReadBytes, writtenBytes } = await count();
      return {
        diskReadBytes: diskReadBytes - before.diskReadBytes,
        writtenBytes: writtenBytes - before.writtenBytes,
      };
    };
  }

  /** The hosts must be off. */
  async [Symbol.asyncDispose](): Promise<void> {
    for (const at of globSync(join(this.#labDir, '{*.hdd,memory/usb}')))
      await new LabDisk(at)[Symbol.asyncDispose]();
    for (const at of globSync(this.#memory)) await run('umount', ['--lazy', at]);
  }

  async #attach(host: LabHost): Promise<void> {
    const [source, target] = [join(this.of(host), 'volumes'), join(host.dir, 'volumes')];
    for (const folder of [source, target]) mkdirSync(folder, { recursive: true, mode: 0o700 });
    must(await run('mount', ['--bind', source, target]));
    // Otherwise the real host caches every block twice.
    await new LabDisk(this.of(host)).bypassCache();
  }
}
