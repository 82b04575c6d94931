/**
 * Counts the stopped apps that wait for a mirror on this host. Meanwhile no mirror paces its writes, because all share
 * one file thread. That thread reads the count in the middle of a batch.
 */
export const haste = new Int32Array(new SharedArrayBuffer(4));

export function hurry(): Disposable {
  const stack = new DisposableStack();
  Atomics.add(haste, 0, 1);
  stack.defer(() => void Atomics.sub(haste, 0, 1));
  return stack;
}

export function isHurried(count: Int32Array): boolean {
  return Atomics.load(count, 0) > 0;
}
