import type { Socket } from 'node:net';
import { isShortage } from '../../../lib/processes/is-shortage.ts';
import type { Failure } from '../requests/failures.ts';
import { PatientSocket } from '../io/patient-socket.ts';

export type DynoAddress = { readonly host: string; readonly port: number };

const REPORT_EVERY_MS = 60_000;
let reportedAt = -Infinity;

/** Connects to a local dyno and calls `done` once. Returns a function that cancels without calling `done`. */
export function connectDyno(
  address: DynoAddress,
  withinMs: number,
  done: (result: Socket | Failure) => void,
): () => void {
  const socket = new PatientSocket({ allowHalfOpen: true });
  socket.setNoDelay(true);
  socket.connect({ host: address.host, port: address.port });
  const timer = setTimeout(() => settle('timeout'), withinMs);
  let isSettled = false;
  const settle = (result: Failure | null): void => {
    if (isSettled) return;
    isSettled = true;
    clearTimeout(timer);
    if (result === null) {
      socket.removeAllListeners('connect');
      socket.removeAllListeners('error');
      done(socket);
    } else {
      socket.destroy();
      done(result);
    }
  };
  socket.once('connect', () => settle(null));
  // After a failure or cancellation, this listener stays attached to swallow late errors.
  socket.on('error', (error: NodeJS.ErrnoException) => {
    if (!isShortage(error)) return settle(error.code === 'ETIMEDOUT' ? 'timeout' : 'refused');
    reportShortage(error);
    settle('shortage');
  });
  return () => {
    isSettled = true;
    clearTimeout(timer);
    socket.destroy();
  };
}

function reportShortage({ code }: NodeJS.ErrnoException): void {
  if (performance.now() - reportedAt < REPORT_EVERY_MS) return;
  reportedAt = performance.now();
  console.error(
    `${new Date().toISOString()} Cannot connect to a dyno: this host is out of open files, memory or ports (${code}). ` +
      'Check `ulimit -Hn`, `free` and `ss -s`',
  );
}
