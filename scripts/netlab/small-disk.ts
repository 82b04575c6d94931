import { truncate, writeFile } from 'node:fs/promises';
import { renameSync, rmSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { must, run } from '../lib/kith.ts';

const SIZE_BYTES = 1_500 * 1024 * 1024;

/** A loop-mounted ext4 file system that can be filled up, or made read-only like a worn SD card. */
export class SmallDisk implements AsyncDisposable {
  readonly #image: string;
  readonly #at: string;

  private constructor(image: string, at: string) {
    this.#image = image;
    this.#at = at;
  }

  static async mount(image: string, at: string): Promise<SmallDisk> {
    const disk = new SmallDisk(image, at);
    await writeFile(image, '');
    await truncate(image, SIZE_BYTES);
    must(await run('mkfs.ext4', ['-q', '-F', image]));
    await disk.#mount();
    must(await run('chmod', ['700', at]));
    return disk;
  }

  /** Uses up every free block. */
  async fill(): Promise<void> {
    // Both are expected to fail once the disk is full. The first is fast, and the second takes the last blocks.
    await run('fallocate', ['--length', `${SIZE_BYTES}`, this.#ballast]);
    await run('dd', ['if=/dev/zero', `of=${this.#ballast}`, 'bs=4k', 'oflag=append', 'conv=notrunc']);
  }

  free(): void {
    rmSync(this.#ballast, { force: true });
  }

  /** Triggers a file system error, so that the kernel remounts the disk read-only. */
  async fail(): Promise<void> {
    const device = must(await run('findmnt', ['-no', 'SOURCE', this.#at])).stdout.trim();
    await writeFile(`/sys/fs/ext4/${basename(device)}/trigger_fs_error`, 'netlab');
  }

  /** Loses all writes that are still in the page cache, as a power cut does. */
  async loseCache(): Promise<void> {
    // This folder exists only while the disk is mounted, so the real disk cannot be hit.
    const inside = join(this.#at, 'lost+found');
    if (statSync(inside).dev === statSync(dirname(this.#at)).dev)
      throw new Error(`${this.#at} is not mounted`);
    // ext4 has the same ioctl as XFS. Without `-f`, not even the journal is flushed.
    must(await run('xfs_io', ['-x', '-c', 'shutdown', inside]));
    await this.repair();
  }

  /** Replaces the disk with a copy that fsck has repaired. */
  async repair(): Promise<void> {
    const saved = `${this.#image}.saved`;
    must(await run('cp', ['--sparse=always', this.#image, saved]));
    // Other hosts' dynos hold this mount in their namespaces, so the old disk stays in use until they exit.
    must(await run('umount', ['-l', this.#at]));
    const { status } = await run('fsck.ext4', ['-fy', saved]);
    // Status 1 means that errors were corrected.
    if (status !== 0 && status !== 1) throw new Error(`fsck.ext4 exited with status ${status}`);
    renameSync(saved, this.#image);
    await this.#mount();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await run('umount', ['-l', this.#at]);
    rmSync(this.#image, { force: true });
  }

  get #ballast(): string {
    return join(this.#at, 'ballast');
  }

  async #mount(): Promise<void> {
    must(await run('mount', ['-o', 'loop,errors=remount-ro', this.#image, this.#at]));
  }
}
