import {
  closeSync,
  constants,
  existsSync,
  fchmodSync,
  mkdirSync,
  openSync,
  rmSync,
  symlinkSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { rm } from 'node:fs/promises';
import { resolve } from 'node:path';
import type { DynoId } from '../../src/ids.ts';
import { textOrEmpty } from '../lib/files/text-or-empty.ts';
import { leaseClock } from './lease-clock.ts';

/** The installed service's `RuntimeDirectory`. */
const SERVICE_DIR = '/run/kith';
const NO_END = '2**62';
/** The line `origin MS` starts here. No agent's first line is long enough to overwrite it. */
const ORIGIN_AT = 64;
/** Each agent measures the origin again. */
const ORIGIN_ERROR_MS = 500;

/**
 * The files that tell the guards of dynos when their leases end; see `DynoSpec.leaseFile`. They change every few seconds,
 * which wears out SD cards, so each is a link to a file in memory if possible. Agents of every version follow the link.
 */
export class LeaseFiles {
  readonly #dir: string;
  readonly #memoryDir: string | null;

  constructor(dir: string, memoryDir: string | null = findMemoryDir()) {
    this.#memoryDir = memoryDir;
    this.#dir = dir;
  }

  path(dyno: DynoId): string {
    return resolve(this.#dir, dyno);
  }

  /** Overwrites the file in place, because it may be mounted into a container. */
  extend(dyno: DynoId, untilUptimeMs: number): void {
    const isNew = !existsSync(this.path(dyno));
    if (isNew) this.#create(dyno);
    // O_CREAT waits for a frozen disk, even if the link leads elsewhere.
    const file = openSync(this.path(dyno), constants.O_WRONLY | (isNew ? constants.O_CREAT : 0));
    try {
      const until = untilUptimeMs === Infinity ? NO_END : Math.floor(untilUptimeMs);
      fchmodSync(file, 0o644);
      const line = `${until} ${until}\n`;
      const { originMs } = leaseClock();
      writeSync(file, isNew && originMs !== 0 ? `${line.padEnd(ORIGIN_AT - 1)}\norigin ${originMs}\n` : line);
    } finally {
      closeSync(file);
    }
  }

  /** What the dyno's guard was last told; 0 if unknown. */
  read(dyno: DynoId): number {
    const [until, again] = textOrEmpty(this.path(dyno)).split(/\s/);
    if (until !== again) return 0;
    return until === NO_END ? Infinity : Number.parseInt(until ?? '', 10) || 0;
  }

  /**
   * Whether an adopted dyno's guard would misread this agent's times.
   * @param hasOwnPids the guard has its own pid namespace. In LXC, an older agent's guard reads another uptime there.
   */
  hasOtherClock(dyno: DynoId, hasOwnPids: boolean): boolean {
    const { originMs, isEmulated } = leaseClock();
    const told = /^origin (\S+)/m.exec(textOrEmpty(this.path(dyno)))?.[1];
    if (told === undefined) return hasOwnPids && isEmulated && originMs !== 0;
    return Math.abs(Number(told) - originMs) > ORIGIN_ERROR_MS;
  }

  /** Lets the guard kill a dyno whose exit nobody saw. */
  end(dyno: DynoId): void {
    try {
      if (this.read(dyno) > 0) this.extend(dyno, 0);
    } catch {
      // The disk is read-only. The dyno's removal kills it too.
    }
  }

  async remove(dyno: DynoId): Promise<void> {
    this.end(dyno);
    await rm(this.path(dyno), { force: true });
    if (this.#memoryDir !== null) await rm(resolve(this.#memoryDir, dyno), { force: true });
  }

  #create(dyno: DynoId): void {
    mkdirSync(this.#dir, { recursive: true, mode: 0o700 });
    // systemd empties its folder when the service fails, which leaves a broken link.
    rmSync(this.path(dyno), { force: true });
    if (this.#memoryDir === null) return;
    try {
      mkdirSync(this.#memoryDir, { recursive: true, mode: 0o700 });
      writeFileSync(resolve(this.#memoryDir, dyno), '0 0\n');
      symlinkSync(resolve(this.#memoryDir, dyno), this.path(dyno));
    } catch {
      // /run is full or read-only, so the file goes to the disk.
    }
  }
}

/**
 * An ordinary user has none: systemd empties their files in /run/user and /dev/shm when they log out. Without systemd,
 * root may be in a container, whose /run the Docker Engine cannot see.
 */
export function findMemoryDir(mayUseDocker: boolean = true): string | null {
  if (process.env['RUNTIME_DIRECTORY'] === SERVICE_DIR) return `${SERVICE_DIR}/leases`;
  return process.getuid?.() === 0 && (!mayUseDocker || existsSync('/run/systemd/system'))
    ? '/run/kith-leases'
    : null;
}
