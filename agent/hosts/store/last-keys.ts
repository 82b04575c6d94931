import type { Database } from './level.ts';

/**
 * Caches the last stored key of each author's log. Almost every incoming op sorts after that key and so cannot be a
 * duplicate. This takes one read per log instead of one per op.
 */
export class LastKeys {
  readonly #byLog = new Map<string, string>();

  /** False means that the key is definitely not in the store. */
  async mayHold(database: Database, key: string): Promise<boolean> {
    const log = logOf(key);
    const last = this.#byLog.get(log) ?? (await lastKeyOf(database, log));
    this.#byLog.set(log, last);
    return key <= last;
  }

  /** Must be called for every op written. */
  wrote(key: string): void {
    const log = logOf(key);
    if (key > (this.#byLog.get(log) ?? '')) this.#byLog.set(log, key);
  }

  /** Call after a failed write, which may or may not have reached the disk. */
  forget(): void {
    this.#byLog.clear();
  }
}

/** `op!AUTHOR!EPOCH!`, the prefix of all keys in one log. */
function logOf(key: string): string {
  return key.split('!', 3).join('!') + '!';
}

async function lastKeyOf(database: Database, log: string): Promise<string> {
  // '"' is the character after '!'.
  const range = { gt: log, lt: `${log.slice(0, -1)}"`, reverse: true, limit: 1 };
  for await (const key of database.keys(range)) return key;
  return '';
}
