import { connect } from 'node:net';
import type { Readable } from 'node:stream';
import type { Container } from 'dockerode';

const HEAD_BYTES_MAX = 16 * 1024;
const BUFFER_BYTES = 256 * 1024;

/** `since` is in seconds. `tail` limits the stored entries that the Engine looks at, counted from the newest. */
export type LogQuery = { readonly since: string; readonly tail: number | 'all' };

/**
 * Follows a container's log. Over HTTP/1.1 the Engine sends a chunk for each line, which costs more to parse than the
 * line itself. HTTP/1.0 has no chunks, but Node's client cannot speak it.
 * @param signal destroys the stream
 */
export function openLog(
  container: Container,
  { since, tail }: LogQuery,
  signal: AbortSignal,
): Promise<Readable> {
  const { socketPath, version } = container.modem as { socketPath?: string; version?: string };
  const path = `${version === undefined ? '' : `/${version}`}/containers/${container.id}/logs`;
  const options = { path: socketPath ?? '', readableHighWaterMark: BUFFER_BYTES, signal };
  const socket = connect(options);
  socket.write(
    `GET ${path}?follow=1&stdout=1&stderr=1&timestamps=1&since=${since}&tail=${tail} HTTP/1.0\r\nHost: docker\r\n\r\n`,
  );
  const { promise, resolve, reject } = Promise.withResolvers<Readable>();
  let head = Buffer.alloc(0);
  const onData = (data: Buffer): void => {
    head = Buffer.concat([head, data]);
    const end = head.indexOf('\r\n\r\n');
    if (end === -1 && head.length <= HEAD_BYTES_MAX) return;
    const statusCode = Number(/^HTTP\/1\.\d (\d+)/.exec(head.toString('latin1', 0, 16))?.[1]);
    socket.pause().off('data', onData);
    if (end === -1 || statusCode !== 200) {
      socket.destroy(
        Object.assign(new Error(`The Engine answered with status ${statusCode}`), { statusCode }),
      );
      return;
    }
    socket.unshift(head.subarray(end + 4));
    resolve(socket);
  };
  socket.on('data', onData).on('error', reject);
  socket.once('close', () => reject(new Error('The Engine closed the connection')));
  return promise;
}
