import { accessSync, constants } from 'node:fs';
import { chmod, chown, mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { z } from 'zod';
import { jsonOrNull } from '../../../../src/lib/text/json-or-null.ts';
import { replaceFile } from '../../../../outside/replace.ts';
import { DYNO_UID } from '../../../../src/dynos/containers/users.ts';
import type { DynoFile, VolumeMount } from '../../../../src/interfaces/runtime.ts';
import { mayChangeOwners } from '../../../lib/processes/capabilities.ts';

/** How far a dyno's log has been read. `since` is the Engine's timestamp of the last line counted. */
export type LogPosition = {
  readonly seq: number;
  readonly since: string;
  /** After the clock was set back: the highest timestamp of an earlier line, until `since` passes it. */
  readonly peak?: string;
  /** The other stream's last timestamp. The Engine may store its next line behind a later one. */
  readonly other?: { readonly isStderr: boolean; readonly time: string };
};

export const LOG_START: LogPosition = { seq: 0, since: '' };

const positionsShape = z.array(z.object({ seq: z.number(), since: z.string() }));

/** Enough history to cover the lines that a crashed agent had reported but not yet recorded. */
const POSITIONS_MAX = 16;

/**
 * Per-dyno files on the host: the launch file and the saved log positions. The launch file contains config vars, so it
 * is private, and is kept in memory (/run) if the agent can write there.
 */
export class LaunchFiles {
  readonly #launchDir: string;
  readonly #positionsDir: string;
  /** Not in /run, which usually forbids running programs. */
  readonly #mountedDir: string;

  private constructor(launchDir: string, positionsDir: string, mountedDir: string) {
    this.#mountedDir = mountedDir;
    this.#launchDir = launchDir;
    this.#positionsDir = positionsDir;
  }

  /** @param dir the peer's data directory */
  static async open(dir: string, peer: string): Promise<LaunchFiles> {
    const inMemory = join('/run', `kith-${peer}`);
    const launchDir = isRoot() && canWrite('/run') ? inMemory : join(dir, 'docker', 'launch');
    const positionsDir = join(dir, 'docker', 'positions');
    const mountedDir = join(dir, 'docker', 'files');
    for (const path of [launchDir, positionsDir, mountedDir])
      await mkdir(path, { recursive: true, mode: 0o700 });
    return new LaunchFiles(launchDir, positionsDir, mountedDir);
  }

  /** Writes a dyno's launch file and returns the host path to mount into its container. */
  async write(dyno: string, text: string): Promise<string> {
    const path = join(this.#launchDir, dyno);
    // A non-root agent cannot chown the file, so it is world-readable. The private directory keeps other users out.
    await writeFile(path, text, { mode: isRoot() ? 0o400 : 0o444 });
    if (isRoot()) await chown(path, DYNO_UID, DYNO_UID);
    return path;
  }

  /** Writes `GuardFiles.idFile` in place and returns its path. It takes the name of the launch file, which images lack. */
  async writeId(dyno: string, container: string): Promise<string> {
    const path = join(this.#launchDir, dyno);
    await writeFile(path, `${container}\n`);
    await chmod(path, 0o644);
    return path;
  }

  /** Writes the files of a dyno's container settings. */
  async writeMounted(dyno: string, files: readonly DynoFile[]): Promise<readonly VolumeMount[]> {
    const mounts: VolumeMount[] = [];
    if (files.length > 0) await mkdir(join(this.#mountedDir, dyno), { recursive: true });
    for (const { path, content, mode, uid, gid } of files) {
      const source = join(this.#mountedDir, dyno, String(mounts.length));
      await writeFile(source, content);
      await chmod(source, mayChangeOwners() ? mode : mode | 0o444);
      if (mayChangeOwners()) await chown(source, uid, gid);
      mounts.push({ source, path });
    }
    return mounts;
  }

  /** The latest saved position that skips no line after `toldSeq`, or the start of the log. */
  async position(dyno: string, toldSeq: number): Promise<LogPosition> {
    const positions = await this.#positions(dyno);
    // Ignore the truncated local times that earlier agent versions saved with old Engines.
    return positions.findLast(({ seq, since }) => seq <= toldSeq && since.endsWith('Z')) ?? LOG_START;
  }

  async savePosition(dyno: string, position: LogPosition): Promise<void> {
    const path = join(this.#positionsDir, dyno);
    const positions = [...(await this.#positions(dyno)), position].slice(-POSITIONS_MAX);
    await replaceFile(path, JSON.stringify(positions), { isExpendable: true });
  }

  async remove(dyno: string): Promise<void> {
    const paths = [join(this.#launchDir, dyno), join(this.#positionsDir, dyno), join(this.#mountedDir, dyno)];
    for (const path of paths) await rm(path, { force: true, recursive: true });
  }

  /** Removes the files of dynos that are no longer in the Engine. */
  async removeOthers(isKept: (dyno: string) => boolean): Promise<void> {
    const names = await Promise.all([
      readdir(this.#launchDir),
      readdir(this.#positionsDir),
      readdir(this.#mountedDir),
    ]);
    const ids = new Set(names.flat().map((name) => name.replace(/\.new$/, '')));
    for (const id of ids) if (!isKept(id)) await this.remove(id);
  }

  async #positions(dyno: string): Promise<readonly LogPosition[]> {
    // Without them, the log is read from its start.
    const found = jsonOrNull(await readFile(join(this.#positionsDir, dyno), 'utf8').catch(() => ''));
    return positionsShape.safeParse(found).success ? (found as readonly LogPosition[]) : [];
  }
}

function isRoot(): boolean {
  return process.getuid?.() === 0;
}

function canWrite(path: string): boolean {
  try {
    accessSync(path, constants.W_OK);
    return true;
  } catch {
    return false;
  }
}
