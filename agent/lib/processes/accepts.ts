import { connect, type NetConnectOpts } from 'node:net';

/** Whether a connection to a port or Unix socket opens, within `timeout` if that is given. */
export function accepts(where: NetConnectOpts): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect(where, () => {
      resolve(true);
      socket.destroy();
    });
    socket.on('timeout', () => socket.destroy());
    socket.on('error', () => {}).on('close', () => resolve(false));
  });
}
