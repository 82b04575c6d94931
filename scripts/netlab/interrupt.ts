import { spawn } from 'node:child_process';
import { join } from 'node:path';

const open = new Set<AsyncDisposable>();

/** Removes a lab on Ctrl-C, because its processes and namespaces would stay. Disposing the result cancels that. */
export function disposeOnInterrupt(lab: AsyncDisposable): Disposable {
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.off(signal, interrupt).once(signal, interrupt);
  open.add(lab);
  return { [Symbol.dispose]: () => void open.delete(lab) };
}

/** Runs `sweep.ts` if a lab's folder outlasts this program, even after SIGKILL. A frozen disk would stay until a reboot. */
export function sweepAfterExit(dir: string): void {
  const script = 'read -r _; [ ! -d "$2" ] || exec "$0" "$1" "$2"';
  spawn('sh', ['-c', script, process.execPath, join(import.meta.dirname, 'sweep.ts'), dir], {
    stdio: ['pipe', 'ignore', 'ignore'],
    detached: true,
  }).unref();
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
