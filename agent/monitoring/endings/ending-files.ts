import { readdir, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { makeFolderDurably, replaceFile } from '../../../outside/replace.ts';
import { jsonOrNull } from '../../../src/lib/text/json-or-null.ts';
import type { Ending } from '../../../src/monitoring/endings/ending.ts';
import { endingShape } from './endings-service.ts';

/** One file for each ending, so that a repeat writes little and damage loses little. */
export class EndingFiles {
  readonly #folder: string;
  /** By the file's name. Null if it is damaged, or a draft. */
  readonly #stored = new Map<string, Ending | null>();

  constructor(folder: string) {
    this.#folder = folder;
  }

  /** Oldest first. Leaves out what it cannot read. */
  async load(): Promise<readonly Ending[]> {
    for (const name of await readdir(this.#folder).catch(() => [])) {
      const text = await readFile(join(this.#folder, name), 'utf8').catch(() => null);
      if (text === null) continue;
      const { data } = endingShape.safeParse(jsonOrNull(text));
      this.#stored.set(name, data !== undefined && nameOf(data) === name ? data : null);
    }
    return [...this.#stored.values()].filter((each) => each !== null).sort((a, b) => a.lastAt - b.lastAt);
  }

  storedCount(ending: Ending): number {
    return this.#stored.get(nameOf(ending))?.count ?? 0;
  }

  holds(endings: readonly Ending[]): boolean {
    return (
      endings.length === this.#stored.size && endings.every((each) => this.#stored.get(nameOf(each)) === each)
    );
  }

  /** Makes the folder hold exactly these. It deletes first, because that works on a full disk too. */
  async save(endings: readonly Ending[]): Promise<void> {
    const wanted = new Map(endings.map((each) => [nameOf(each), each]));
    for (const name of this.#stored.keys()) {
      if (wanted.has(name)) continue;
      await rm(join(this.#folder, name), { force: true });
      this.#stored.delete(name);
    }
    for (const [name, ending] of wanted) {
      if (this.#stored.get(name) === ending) continue;
      await makeFolderDurably(this.#folder);
      await replaceFile(join(this.#folder, name), JSON.stringify(ending), {
        isExpendable: ending.kind === 'good-run',
      });
      this.#stored.set(name, ending);
    }
  }
}

function nameOf({ id }: Ending): string {
  return `${id}.json`;
}
