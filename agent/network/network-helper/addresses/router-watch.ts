import { connect } from 'node:net';

/** No app has this name, so the router answers by itself and logs nothing. */
const QUESTION = 'HEAD / HTTP/1.1\r\nHost: network-helper.invalid\r\nConnection: close\r\n\r\n';
/** The helper drops its addresses if the router stays silent this long, so that a standby can take them. */
const SILENCE_MS = 2_000;

/** Asks the port, not a process, so the answer stays "yes" while one router replaces another. */
export function routerAnswers(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ host: '127.0.0.1', port }, () => socket.write(QUESTION));
    // If the helper itself was paused, the answer may be waiting. Read it first.
    const timer = setTimeout(() => setTimeout(() => socket.destroy(), 50), SILENCE_MS);
    socket.on('data', () => resolve(true));
    // A router that resets the connection is alive, for example at its limit of connections.
    socket.on('end', () => resolve(true));
    socket.on('error', ({ code }: NodeJS.ErrnoException) => resolve(code !== 'ECONNREFUSED'));
    socket.on('close', () => {
      clearTimeout(timer);
      resolve(false);
    });
  });
}
