import { setImmediate as nextTurn } from 'node:timers/promises';

const SLICE_MS = 5;

/** Visits all items, and lets the event loop run every few milliseconds. */
export async function inSlices<Item>(items: Iterable<Item>, visit: (item: Item) => unknown): Promise<void> {
  let until = performance.now() + SLICE_MS;
  for (const item of items) {
    visit(item);
    if (performance.now() < until) continue;
    await nextTurn();
    until = performance.now() + SLICE_MS;
  }
}
