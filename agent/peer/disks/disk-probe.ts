/*
 * Finds out whether one disk accepts writes, normally without writing. Removing a folder that does not exist waits for a
 * frozen file system, and opening a file for writing fails on one that has shut down. One block is really written only
 * if the disk is in doubt, or has written 1,000 times as much anyway.
 */
import { randomBytes } from 'node:crypto';
import { constants, open, readFile, realpath, rmdir, stat, statfs } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { Child, NO_DEADLINE } from '../../../outside/run.ts';
import { mountOf, parseMounts, type Mount } from '../../../src/dynos/folders/mount-table.ts';
import { SOUND_DISK, stepDiskHealth } from '../../../src/lib/limits/disk-health.ts';
import type { DiskHealth, DiskRoom, DiskSight } from '../../../src/lib/limits/disk-health.ts';
import { isReadOnlyIn } from '../../lib/files/read-only.ts';
import { unlessMissing } from '../../lib/files/disk.ts';
import { hasCode } from '../../lib/files/system-calls.ts';
import { deviceCounters, hasWorked, type DeviceCounters } from './device-counters.ts';

const BLOCK_BYTES = 4096;
const WRITE_AFTER_BYTES = 1_000 * BLOCK_BYTES;
/** The probe's file gives this up on a full disk, so that the agent can still store a vote. */
const RESERVE_BYTES = 1024 ** 2;
/** Some drivers count a request as in flight for ever. */
const DOUBT_EVERY_MS = 60_000;
/** A host with many dynos has hundreds of mounts. In between, opening the probe's file shows a read-only disk. */
const MOUNT_EVERY_LOOKS = 20;
/** libuv has no name for EUCLEAN and EBADMSG, which file systems return for damage, nor for ESTALE and EDQUOT. */
const FAILING_ERRNOS = [-117, -74, -116];
const EDQUOT = -122;
const MISSING: DiskSight = { tag: 'refused', trouble: 'missing' };

export class DiskProbe {
  health: DiskHealth = SOUND_DISK;
  room: DiskRoom | null = null;
  readonly #dir: string;
  readonly #anchor: string;
  /** The device and inode that the anchor had at first. */
  #identity: string | undefined;
  #mount: Mount | undefined;
  #isReadOnly = false;
  #counters: DeviceCounters | null = null;
  #wroteAtBytes: number | null = null;
  #doubtedAt = -Infinity;
  #isProbing = false;
  #isChildWaiting = false;

  /** @param anchor a path that keeps its inode for as long as the agent runs */
  constructor(dir: string, anchor: string = dir) {
    this.#anchor = anchor;
    this.#dir = dir;
  }

  get counters(): DeviceCounters | null {
    return this.#counters;
  }

  /**
   * Updates `health`. While an earlier look still waits for the disk, this returns at once.
   * @param isInDoubt other writes have failed
   */
  async look(isInDoubt: boolean): Promise<void> {
    const before = this.#counters;
    const counters = (this.#counters = this.#mount === undefined ? null : deviceCounters(this.#mount));
    const isWorking = before !== null && counters !== null && hasWorked(before, counters);
    const isJammed = !isWorking && (before?.inFlight ?? 0) > 0 && (counters?.inFlight ?? 0) > 0;
    if (this.#isProbing) {
      const isStuck = isJammed || (!isWorking && this.#blocksChild());
      return this.#see(isStuck ? { tag: 'stuck', hasCounters: counters !== null } : { tag: 'busy' });
    }
    this.#isProbing = true;
    try {
      this.#see(await this.#probe(this.#isWriteDue(isJammed) || isInDoubt).catch(refusalOf));
    } finally {
      this.#isProbing = false;
    }
  }

  /** Open files still take writes after their folder is gone, and new ones would land in a bare mount point. */
  async isInPlace(): Promise<boolean> {
    const found = await unlessMissing(stat(this.#anchor, { bigint: true }));
    const identity = found === null ? undefined : `${found.dev} ${found.ino}`;
    this.#identity ??= identity;
    if (identity !== this.#identity && (await this.#isMountedAgain())) this.#identity = identity;
    if (identity === this.#identity) return true;
    this.#see(MISSING);
    return false;
  }

  async measure(): Promise<void> {
    const { bavail, blocks, bsize, files, ffree } = await statfs(this.#dir);
    // btrfs has no fixed number of inodes.
    this.room = {
      freeBytes: bavail * bsize,
      totalBytes: blocks * bsize,
      freeInodes: files === 0 ? Infinity : ffree,
    };
    this.#see({ tag: 'room', room: this.room });
  }

  /**
   * A disk may get another device number at each mount, and a share other inode numbers at any time. Files that are
   * still open would stay on the old mount, so this holds only without an anchor.
   */
  async #isMountedAgain(): Promise<boolean> {
    if (this.#anchor !== this.#dir) return false;
    const [probe, outer] = await Promise.all(
      [join(this.#dir, '.probe'), dirname(this.#dir)].map((path) => unlessMissing(stat(path))),
    );
    return probe != null && probe.dev !== outer?.dev;
  }

  #see(sight: DiskSight): void {
    this.health = stepDiskHealth(this.health, sight);
  }

  #isWriteDue(isJammed: boolean): boolean {
    const bytes = this.#counters?.writtenBytes ?? null;
    this.#wroteAtBytes ??= bytes;
    if (isJammed && performance.now() - this.#doubtedAt >= DOUBT_EVERY_MS)
      this.#doubtedAt = performance.now();
    else if ((bytes ?? 0) - (this.#wroteAtBytes ?? 0) >= WRITE_AFTER_BYTES) this.#wroteAtBytes = bytes;
    else return this.health.fault !== null || this.health.last === 'refused';
    return true;
  }

  async #findMount(): Promise<void> {
    const [path, mounts] = await Promise.all([realpath(this.#dir), readFile('/proc/self/mountinfo', 'utf8')]);
    this.#mount = mountOf(parseMounts(mounts), path);
    this.#isReadOnly = isReadOnlyIn(mounts, path);
  }

  async #probe(writes: boolean): Promise<DiskSight> {
    if (!(await this.isInPlace())) return MISSING;
    const { last, times } = this.health;
    if (writes || last !== 'sound' || times % MOUNT_EVERY_LOOKS === 0) await this.#findMount();
    await this.measure();
    if (this.#isReadOnly) return { tag: 'refused', trouble: 'read-only' };
    await unlessMissing(rmdir(join(this.#dir, '.absent')));
    await using file = await open(join(this.#dir, '.probe'), constants.O_WRONLY | constants.O_CREAT, 0o600);
    const { size } = await file.stat();
    if (this.health.isFull) {
      if (size > 0) await file.truncate(0);
    } else if (writes || size < RESERVE_BYTES) {
      await file.writeFile(randomBytes(size < RESERVE_BYTES ? RESERVE_BYTES : BLOCK_BYTES));
      await file.datasync();
    }
    return { tag: 'sound' };
  }

  /** The probe may only be waiting for a thread, as behind a dead NAS. Another process shows whether this disk is the cause. */
  #blocksChild(): boolean {
    if (this.#isChildWaiting) return true;
    const end = (): void => void (this.#isChildWaiting = false);
    const child = new Child('rmdir', [join(this.#dir, '.absent')], { ...NO_DEADLINE, stdio: 'ignore' });
    child.ended.then(end, end);
    child.process.unref();
    this.#isChildWaiting = true;
    return false;
  }
}

/** Throws errors that say nothing about the disk, such as a lack of file descriptors. */
function refusalOf(error: unknown): DiskSight {
  const { errno = 0 } = error as NodeJS.ErrnoException;
  if (hasCode(error, ['EROFS'])) return { tag: 'refused', trouble: 'read-only' };
  if (hasCode(error, ['ENOSPC']) || errno === EDQUOT) return { tag: 'refused', trouble: 'full' };
  if (hasCode(error, ['EIO', 'ENXIO', 'ENODEV', 'ENOTCONN']) || FAILING_ERRNOS.includes(errno))
    return { tag: 'refused', trouble: 'failing' };
  throw error;
}
