import { closeSync } from 'node:fs';
import type { Link } from './changes.ts';
import type { FileIndex } from './file-index.ts';

type Openers = {
  /** Opens a folder that is not reached through its parent, such as the root. */
  readonly top: (id: number) => number | null;
  readonly child: (parent: number, link: Link) => number | null;
};

const OPEN_MAX = 32;

/** Opens folders by the names that an index has for them, and keeps the latest open. */
export class OpenFolders implements Disposable {
  readonly #index: FileIndex;
  readonly #openers: Openers;
  readonly #handles = new Map<number, number>();

  constructor(index: FileIndex, openers: Openers) {
    this.#index = index;
    this.#openers = openers;
  }

  /** The handle is valid until the next call. Null if the folder is not where the index has it. */
  get(id: number): number | null {
    const path: Link[] = [];
    let handle = this.#start(id);
    while (handle === null) {
      const link = this.#index.linkTo(path.at(-1)?.parent ?? id);
      if (link === undefined) return null;
      path.push(link);
      handle = this.#start(link.parent);
    }
    for (const link of path.reverse()) {
      if (handle !== null) handle = this.#keep(link.id, this.#openers.child(handle, link));
    }
    return handle;
  }

  [Symbol.dispose](): void {
    for (const handle of this.#handles.values()) closeSync(handle);
    this.#handles.clear();
  }

  #start(id: number): number | null {
    return this.#handles.get(id) ?? this.#keep(id, this.#openers.top(id));
  }

  #keep(id: number, handle: number | null): number | null {
    if (handle === null) return null;
    if (this.#handles.size >= OPEN_MAX) this[Symbol.dispose]();
    this.#handles.set(id, handle);
    return handle;
  }
}
