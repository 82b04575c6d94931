const open = new Set<AsyncDisposable>();

/** Removes a lab on Ctrl-C, because its processes and namespaces would stay. Disposing the result cancels that. */
export function disposeOnInterrupt(lab: AsyncDisposable): Disposable {
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.off(signal, interrupt).once(signal, interrupt);
  open.add(lab);
  return { [Symbol.dispose]: () => void open.delete(lab) };
}

function interrupt(): void {
  void disposeAll().then(() => process.exit(1));
}

/** Repeats, because a round that fails meanwhile opens a new lab. */
async function disposeAll(): Promise<void> {
  while (open.size > 0) {
    const labs = [...open];
    open.clear();
    await Promise.allSettled(labs.map((lab) => lab[Symbol.asyncDispose]()));
  }
}
