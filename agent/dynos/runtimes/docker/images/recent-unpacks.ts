import { join } from 'node:path';
import type { Logger } from 'pino';
import { StateFile } from '../../../../lib/files/state-file.ts';
import { textOrEmpty } from '../../../../lib/files/text-or-empty.ts';

/** Linux writes files out within about 30 s, and a slow card takes some minutes more. */
const UNWRITTEN_MS = 10 * 60_000;

/**
 * The slugs whose files the Engine may not have written to the disk yet. A power cut leaves those empty, and an app may
 * serve them without crashing. Comparing all images after each cut would keep a small host busy for many minutes.
 */
export class RecentUnpacks {
  readonly #file: StateFile;
  /** When the unpacking ended, in monotonic ms, by the slug's key. */
  readonly #endedAt = new Map<string, number>();
  readonly #doubted: Set<string>;
  #saved: string;

  /** @param dir the peer's data directory */
  constructor(dir: string, log: Logger) {
    const path = join(dir, 'docker', 'unpacked');
    this.#saved = textOrEmpty(path);
    this.#doubted = new Set(this.#saved.split('\n').filter(Boolean));
    this.#file = new StateFile(path, (err) => log.info({ err }, 'cannot note the unpacked slugs'));
  }

  async during(key: string, unpack: () => Promise<void>): Promise<void> {
    this.#endedAt.set(key, Infinity);
    await this.#save();
    await unpack().finally(() => this.#endedAt.set(key, performance.now()));
  }

  isRecent(key: string): boolean {
    return performance.now() - (this.#endedAt.get(key) ?? -Infinity) < UNWRITTEN_MS;
  }

  /** The Engine has restarted, so its machine may have too. */
  distrust(): void {
    for (const key of this.#endedAt.keys()) if (this.isRecent(key)) this.#doubted.add(key);
  }

  /** Whether the slug was unpacked just before the Engine or the agent ended. True only once. */
  takeDoubt(key: string): boolean {
    return this.#doubted.delete(key);
  }

  async collect(isKept: (key: string) => boolean): Promise<void> {
    for (const key of this.#doubted) if (!isKept(key)) this.#doubted.delete(key);
    for (const key of this.#endedAt.keys()) if (!this.isRecent(key)) this.#endedAt.delete(key);
    await this.#save();
  }

  async #save(): Promise<void> {
    const text = [...this.#doubted.union(this.#endedAt)].join('\n');
    if (text !== this.#saved) this.#file.save(text);
    this.#saved = text;
    await this.#file.saved();
  }
}
