/*
 * Node learns that a connection was reset, or has timed out, only when it reads or writes. It does neither on a socket
 * that is half-closed or paused, and its HTTP/2 sessions can miss a reset during a write. So this asks the kernel.
 */
import { constants } from 'node:os';
import type { Duplex } from 'node:stream';

const LOOK_EVERY_MS = 2_000;

/** `remoteAddress` makes the same call, but remembers its first answer. */
type WithHandle = Duplex & { readonly _handle?: { getpeername?(into: object): number } | null };

/** Whether each socket was dead at the last look. Waiting for a second look lets Node read the last input. */
const watched = new Map<Duplex, boolean>();
let timer: NodeJS.Timeout | undefined;

/** Destroys a TCP or TLS socket within seconds after its connection has failed. Unread input is lost. */
export function closeWhenReset(socket: Duplex): void {
  if (socket.destroyed || watched.has(socket)) return;
  if (watched.size === 0) timer = setInterval(look, LOOK_EVERY_MS).unref();
  watched.set(socket, false);
  socket.once('close', () => {
    watched.delete(socket);
    if (watched.size === 0) clearInterval(timer);
  });
}

function look(): void {
  for (const [socket, wasDead] of watched) {
    if (wasDead) socket.destroy();
    else if (isDead(socket)) watched.set(socket, true);
  }
}

function isDead({ _handle: handle }: WithHandle): boolean {
  return handle?.getpeername?.({}) === -constants.errno.ENOTCONN;
}
