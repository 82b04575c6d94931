import { closeSync, openSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { shellQuote } from '../../../../src/lib/text/shell-quote.ts';
import { readKernelFile, unlessEnded } from './kernel-file.ts';
import { untilPaused, type Pausable, type PauseOrder } from './pausable.ts';

/**
 * @see https://docs.kernel.org/admin-guide/cgroup-v2.html
 * @see https://docs.kernel.org/admin-guide/cgroup-v1/freezer-subsystem.html
 */
const VERSIONS = [
  { control: 'cgroup.freeze', on: '1', off: '0', state: 'cgroup.events', frozen: 'frozen 1' },
  { control: 'freezer.state', on: 'FROZEN', off: 'THAWED', state: 'freezer.state', frozen: 'FROZEN' },
] as const;

type Version = (typeof VERSIONS)[number];

/** Pauses a dyno with the kernel's freezer, which sends no signals. */
export class CgroupPause implements Pausable {
  readonly #dir: string;
  readonly #version: Version;
  /** False if an operator had paused the dyno before. */
  #isOwn = false;

  private constructor(dir: string, version: Version) {
    this.#dir = dir;
    this.#version = version;
  }

  /** Null unless the cgroup has a freezer that this agent may use. */
  static find(dir: string): CgroupPause | null {
    const version = VERSIONS.find(({ control }) => mayWrite(join(dir, control)));
    return version === undefined ? null : new CgroupPause(dir, version);
  }

  async pause({ deadline, undoWith }: PauseOrder): Promise<void> {
    const { control, on, off } = this.#version;
    this.#isOwn = !this.#isStill();
    if (!this.#isOwn) return;
    undoWith(`echo ${off} >${shellQuote(join(this.#dir, control))}`);
    await untilPaused(() => {
      // Version 1 can miss a process that is forking, unless it is asked again.
      this.#write(on);
      return this.#isStill();
    }, deadline);
  }

  async resume(): Promise<boolean> {
    const wasStill = this.#isStill();
    if (this.#isOwn) await this.release();
    return wasStill;
  }

  async release(): Promise<void> {
    this.#write(this.#version.off);
  }

  #isStill(): boolean {
    const state = readKernelFile(join(this.#dir, this.#version.state));
    return state === '' || state.includes(this.#version.frozen);
  }

  #write(value: string): void {
    unlessEnded(
      () => writeFileSync(join(this.#dir, this.#version.control), value, { flag: 'r+' }),
      undefined,
    );
  }
}

/** `access` would ignore the installed service's capabilities. */
function mayWrite(path: string): boolean {
  try {
    closeSync(openSync(path, 'r+'));
    return true;
  } catch {
    return false;
  }
}
