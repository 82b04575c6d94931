import { readFileSync, writeFileSync } from 'node:fs';

/** Values by path under /proc/sys/net. */
export type Settings = Readonly<Record<string, string>>;

export function setSetting(path: string, value: string): void {
  writeFileSync(`/proc/sys/net/${path}`, value);
}

/** Changes settings of the host's interfaces for as long as they are needed, then puts the old values back. */
export class BorrowedSettings {
  readonly #originals: Map<string, string>;
  readonly #save: () => void;

  /** @param save must store `originals`, so that the next helper can restore them after a crash */
  constructor(originals: Settings, save: () => void) {
    this.#originals = new Map(Object.entries(originals));
    this.#save = save;
  }

  get originals(): Settings {
    return Object.fromEntries(this.#originals);
  }

  hasAll(wanted: Settings): boolean {
    return Object.keys(wanted).every((path) => this.#originals.has(path));
  }

  /** Applies `wanted`, and restores every other setting that was borrowed. */
  use(wanted: Settings): void {
    for (const [path, value] of this.#originals) {
      if (Object.hasOwn(wanted, path)) continue;
      unlessGone(() => setSetting(path, value));
      this.#originals.delete(path);
    }
    for (const [path, value] of Object.entries(wanted)) {
      if (this.#originals.has(path)) continue;
      unlessGone(() => {
        this.#originals.set(path, readFileSync(`/proc/sys/net/${path}`, 'utf8').trim());
        this.#save();
        setSetting(path, value);
      });
    }
    this.#save();
  }
}

/** An interface can vanish at any time, and a container's /proc/sys is read-only. Addresses work without the settings. */
function unlessGone(change: () => void): void {
  try {
    change();
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') console.error(String(error));
  }
}
