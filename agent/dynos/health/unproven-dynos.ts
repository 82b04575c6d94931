import { existsSync, readdirSync } from 'node:fs';
import { mkdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Logger } from 'pino';
import type { DynoId } from '../../../src/ids.ts';

/**
 * Keeps an empty file for each dyno that must pass its health checks before it is up, so that the next agent does not
 * route to it. A pass deletes the file, which also works on a full disk. Dynos die with the host, so nothing is synced.
 */
export class UnprovenDynos {
  readonly #dir: string;
  readonly #log: Logger;
  readonly #dynos: Set<DynoId>;
  /** The last change of each file that is being changed. */
  readonly #changes = new Map<DynoId, Promise<void>>();

  constructor(dir: string, log: Logger) {
    this.#dir = dir;
    this.#log = log;
    this.#dynos = new Set(existsSync(dir) ? (readdirSync(dir) as DynoId[]) : []);
  }

  has(dyno: DynoId): boolean {
    return this.#dynos.has(dyno);
  }

  add(dyno: DynoId): void {
    this.#dynos.add(dyno);
    this.#save(dyno, async () => {
      await mkdir(this.#dir, { recursive: true, mode: 0o700 });
      await writeFile(join(this.#dir, dyno), '');
    });
  }

  delete(dyno: DynoId): void {
    if (this.#dynos.delete(dyno)) this.#save(dyno, () => rm(join(this.#dir, dyno), { force: true }));
  }

  keepOnly(dynos: readonly DynoId[]): void {
    for (const dyno of this.#dynos.difference(new Set(dynos))) this.delete(dyno);
  }

  async saved(): Promise<void> {
    await Promise.all(this.#changes.values());
  }

  #save(dyno: DynoId, change: () => Promise<void>): void {
    const done: Promise<void> = (this.#changes.get(dyno)?.then(change) ?? change())
      .catch((err: unknown) => this.#log.warn({ err }, "failed to save a dyno's health"))
      .finally(() => this.#changes.get(dyno) === done && this.#changes.delete(dyno));
    this.#changes.set(dyno, done);
  }
}
