/** Each field holds the position in one `Roster`, and belongs to that roster. */
export interface Listed {
  slot?: number;
  connectionSlot?: number;
}

/**
 * A set for members that come and go with every request. A `Set` would keep reallocating its table, and the discarded
 * tables keep finished requests alive until a full garbage collection.
 */
export class Roster<Item extends Listed> {
  readonly #items: Item[] = [];
  readonly #field: keyof Listed;

  constructor(field: keyof Listed = 'slot') {
    this.#field = field;
  }

  get size(): number {
    return this.#items.length;
  }

  has(item: Item): boolean {
    return this.#items[item[this.#field] ?? 0] === item;
  }

  add(item: Item): void {
    if (!this.has(item)) item[this.#field] = this.#items.push(item) - 1;
  }

  delete(item: Item): void {
    const slot = item[this.#field] ?? 0;
    if (this.#items[slot] !== item) return;
    const last = this.#items.pop();
    if (last === undefined || last === item) return;
    this.#items[slot] = last;
    last[this.#field] = slot;
  }

  /** Visits the current members in no particular order. `visit` may add and delete members. */
  each(visit: (item: Item) => void): void {
    for (const item of this.#items.slice()) if (this.has(item)) visit(item);
  }
}
