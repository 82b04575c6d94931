import { closeSync, constants, fchmodSync, mkdirSync, openSync, readFileSync, writeSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { resolve } from 'node:path';
import type { DynoId } from '../../src/ids.ts';

/** The files that tell the guards of dynos when their leases end; see `DynoSpec.leaseFile`. */
export class LeaseFiles {
  readonly #dir: string;

  constructor(dir: string) {
    this.#dir = dir;
  }

  path(dyno: DynoId): string {
    return resolve(this.#dir, dyno);
  }

  /** Overwrites the file in place, because it may be mounted into a container. */
  extend(dyno: DynoId, untilUptimeMs: number): void {
    mkdirSync(this.#dir, { recursive: true, mode: 0o700 });
    const file = openSync(this.path(dyno), constants.O_WRONLY | constants.O_CREAT);
    try {
      const until = Math.floor(untilUptimeMs);
      fchmodSync(file, 0o644);
      writeSync(file, `${until} ${until}\n`);
    } finally {
      closeSync(file);
    }
  }

  /** What the dyno's guard was last told; 0 if unknown. */
  read(dyno: DynoId): number {
    try {
      const [until, again] = readFileSync(this.path(dyno), 'utf8').split(/\s/);
      return until === again ? Number(until) || 0 : 0;
    } catch {
      return 0;
    }
  }

  async remove(dyno: DynoId): Promise<void> {
    await rm(this.path(dyno), { force: true });
  }
}
