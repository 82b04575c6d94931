import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { chmod, open, rename, rm, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { must, run } from '../lib/kith.ts';

/** The image is sparse, and stays so when the disk fills. */
const SIZE = '4G';
const SECTOR_BYTES = 512;
/** A loop device's usual queue holds many seconds of a slow card's work, and lets no commit pass. */
const CARD_QUEUE = { nr_requests: '8', max_sectors_kb: '256' } as const;

/** A kernel file, with the value to write and the value that undoes it. */
export type Setting = { readonly file: string; readonly value: string; readonly usual: string };

/**
 * A host's disk: ext4 in the image `AT.img`, mounted at `AT`. Each fault first checks that it is mounted, because it
 * would otherwise strike the real disk below.
 */
export class LabDisk implements AsyncDisposable {
  /** Set this before `format`. It adds a second loop device below the first. */
  canSlowDown = false;
  readonly #at: string;
  readonly #image: string;
  /** Lists the settings to undo. They would outlast a killed lab, and slow the loop device's next user. */
  readonly #settings: string;

  constructor(at: string) {
    this.#at = at;
    this.#image = `${at}.img`;
    this.#settings = `${at}.settings`;
  }

  get readBytes(): number {
    return this.#countedBytes(2);
  }

  get writtenBytes(): number {
    return this.#countedBytes(6);
  }

  /** Mounts an empty disk. The host must be off. */
  async format(size: string = SIZE): Promise<void> {
    await this[Symbol.asyncDispose]();
    mkdirSync(this.#at, { recursive: true });
    must(await run('mkfs.ext4', ['-q', '-m0', '-b4096', '-E', 'lazy_journal_init', this.#image, size]));
    await this.#mount();
  }

  /** Makes the loop device read and write its image directly. It lasts until the next mount. */
  async bypassCache(): Promise<void> {
    must(await run('losetup', ['--direct-io=on', `/dev/${this.#device}`]));
  }

  /** Uses up every free block. */
  async fill(): Promise<void> {
    const ballast = this.#inside('ballast');
    // Both are expected to fail once the disk is full. The first is fast, and the second takes the last blocks.
    await run('fallocate', ['--length', SIZE, ballast]);
    await run('dd', ['if=/dev/zero', `of=${ballast}`, 'bs=4k', 'oflag=append', 'conv=notrunc']);
  }

  async free(): Promise<void> {
    await rm(this.#inside('ballast'), { force: true });
  }

  /** Triggers a file system error, as a worn SD card does. It lasts until `loseCache`. */
  async turnReadOnly(): Promise<void> {
    await writeFile(`/sys/fs/ext4/${this.#device}/trigger_fs_error`, 'netlab');
  }

  /** Makes reads and writes fail until `loseCache`. */
  async fail(): Promise<void> {
    // ext4 has the same ioctl as XFS. Without `-f`, not even the journal is flushed.
    must(await run('xfs_io', ['-rx', '-c', 'shutdown', this.#inside('lost+found')]));
  }

  /** Blocks all writes until `thaw`. Not even SIGKILL ends a process that waits for one. */
  async hang(): Promise<void> {
    must(await run('fsfreeze', ['--freeze', this.#inside('lost+found')]));
  }

  /**
   * Limits the lower loop device, so that requests wait in the upper one, where the host's counters show them.
   * @param limit gets that device as `MAJOR:MINOR`
   */
  slowDown(limit: (device: string) => readonly Setting[]): Disposable {
    const upper = `/sys/block/${this.#device}`;
    const lower = `/sys/block/${basename(readLine(`${upper}/loop/backing_file`))}`;
    const queue = Object.entries(CARD_QUEUE).map(([name, value]) => {
      const file = `${upper}/queue/${name}`;
      return { file, value, usual: readLine(file) };
    });
    const settings = [...queue, ...limit(readLine(`${lower}/dev`))];
    writeFileSync(this.#settings, JSON.stringify(settings.toReversed()));
    for (const { file, value } of settings) writeFileSync(file, value);
    return { [Symbol.dispose]: () => this.thaw() };
  }

  /** Does nothing unless the disk hangs or is slow. */
  thaw(): void {
    if (existsSync(this.#settings)) {
      for (const { file, usual } of JSON.parse(readLine(this.#settings)) as Setting[])
        if (existsSync(file)) writeFileSync(file, usual);
      rmSync(this.#settings);
    }
    if (this.#isMounted) spawnSync('fsfreeze', ['--unfreeze', this.#at], { stdio: 'ignore' });
  }

  /** Flips one bit of a file below the file system, so that no time stamp changes and no watcher is told. */
  async rot(relativePath: string, offset: number): Promise<void> {
    const file = this.#inside(relativePath);
    const { stdout } = must(await run('xfs_io', ['-r', '-c', 'fsync', '-c', `fiemap ${offset} 1`, file]));
    const [, inFile, onDisk] = /\[(\d+)\.\.\d+\]: (\d+)/.exec(stdout) ?? [];
    if (onDisk === undefined) throw new Error(`${file} has no block at offset ${offset}`);
    const position = (Number(onDisk) - Number(inFile)) * SECTOR_BYTES + offset;
    await using image = await open(this.#image, 'r+');
    const { buffer } = await image.read(Buffer.alloc(1), 0, 1, position);
    await image.write(Buffer.of(buffer.readUInt8() ^ 1), 0, 1, position);
    must(await run('dd', [`if=${file}`, 'iflag=nocache', 'count=0']));
  }

  /** Saves an image of one instant, as a hypervisor does. The host may run. */
  async snapshot(to: string): Promise<void> {
    await this.hang();
    try {
      await this.#copyImage(to);
    } finally {
      this.thaw();
    }
  }

  /** Goes back to a snapshot, which is used up. The host must be off. */
  async revert(snapshot: string): Promise<void> {
    await this.#unmount();
    await rename(snapshot, this.#image);
    await this.#mount();
  }

  /** Loses all writes that are still in the page cache, then runs fsck as a boot does. The host must be off. */
  async loseCache(): Promise<void> {
    await this.#unmount();
    // Another mount namespace, such as a Docker Engine's, can keep the old file system and write to it when it ends.
    if (must(await run('losetup', ['--associated', this.#image])).stdout !== '') {
      await this.#copyImage(`${this.#image}.new`);
      await rename(`${this.#image}.new`, this.#image);
    }
    await this.#mount();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#unmount();
    await rm(this.#image, { force: true });
  }

  get #isMounted(): boolean {
    const found = statSync(this.#at, { throwIfNoEntry: false });
    return found !== undefined && found.dev !== statSync(dirname(this.#at)).dev;
  }

  /** Such as `loop3`. */
  get #device(): string {
    return basename(
      execFileSync('findmnt', ['-no', 'SOURCE', this.#inside('')], { encoding: 'utf8' }).trim(),
    );
  }

  #countedBytes(column: number): number {
    return Number(readLine(`/sys/block/${this.#device}/stat`).split(/\s+/)[column]) * SECTOR_BYTES;
  }

  #inside(relativePath: string): string {
    if (!this.#isMounted) throw new Error(`No disk is mounted at ${this.#at}`);
    return join(this.#at, relativePath);
  }

  async #copyImage(to: string): Promise<void> {
    must(await run('cp', ['--sparse=always', this.#image, to]));
  }

  async #mount(): Promise<void> {
    const checked = await run('fsck.ext4', ['-y', this.#image]);
    // Status 1 means that errors were corrected.
    if (checked.status !== 1) must(checked);
    const mount = ['-o', 'loop,errors=remount-ro,noinit_itable'];
    if (this.canSlowDown) {
      // A detached device stays until its last user has gone. One shell does both, in case the lab is killed.
      const stacked = `lower=$(losetup --find --show "$0"); trap 'losetup --detach "$lower"' EXIT; mount "$lower" "$@"`;
      must(await run('setsid', ['--wait', 'sh', '-ec', stacked, this.#image, this.#at, ...mount]));
      await this.bypassCache();
    } else must(await run('mount', [...mount, this.#image, this.#at]));
    await chmod(this.#at, 0o700);
  }

  /** Flushes nothing. */
  async #unmount(): Promise<void> {
    if (!this.#isMounted) return;
    this.thaw();
    // A disk that has failed already may reject this.
    await this.fail().catch(() => {});
    must(await run('umount', ['--lazy', this.#at]));
  }
}

function readLine(file: string): string {
  return readFileSync(file, 'utf8').trim();
}
