import type { Socket } from 'node:net';
import type { Logger } from 'pino';
import { PlatformError } from '../../../../src/errors.ts';
import { PACKED, unpackLines } from '../../../../src/monitoring/logs/packed-lines.ts';
import { JSON_LINE_BYTES_MAX, onJsonLines, parseJsonLine } from '../../../lib/processes/json-lines.ts';
import type { RouterMessage } from '../control/control.ts';

const HELLO_WITHIN_MS = 30_000;

export type Hello = Extract<RouterMessage, { t: 'hello' }>;

export type Greeted = {
  readonly log: Logger;
  /** Receives every message after the greeting. */
  readonly onMessage: (message: Exclude<RouterMessage, { t: 'hello' | 'failed' }>) => void;
  /** Called if the connection closes after the greeting. */
  readonly onLost: () => void;
};

/**
 * Waits for the router's first message and forwards later ones to `onMessage`.
 * @throws PlatformError `conflict` if a port is in use, `unavailable` if the process exits or does not respond
 */
export function routerGreeting(socket: Socket, { log, onMessage, onLost }: Greeted): Promise<Hello> {
  const timeout = AbortSignal.timeout(HELLO_WITHIN_MS);
  return new Promise((resolve, reject) => {
    let isGreeted = false;
    const lost = (): void =>
      reject(new PlatformError('unavailable', 'The router process exited before it was ready'));
    timeout.addEventListener('abort', () => {
      if (isGreeted) return;
      reject(
        new PlatformError(
          'unavailable',
          `The router process has not answered for ${HELLO_WITHIN_MS / 1_000} s`,
          {
            hint: 'If this repeats, end that process or restart the host',
          },
        ),
      );
      socket.destroy();
    });
    socket.on('error', (err) => log.debug({ err }, 'router connection failed'));
    socket.once('close', () => {
      if (isGreeted) onLost();
      else lost();
    });
    onRouterMessages(socket, (message) => {
      if (message.t === 'hello') {
        isGreeted = true;
        resolve(message);
      } else if (message.t === 'failed') {
        reject(new PlatformError('conflict', message.message, { hint: message.hint }));
        socket.destroy();
      } else onMessage(message);
    });
  });
}

/** Reads JSON lines and packed log lines. */
export function onRouterMessages(socket: Socket, onMessage: (message: RouterMessage) => void): void {
  // oxlint-disable-next-line typescript/no-unsafe-type-assertion -- written by our own router
  onJsonLines(socket, (value) => onMessage(value as RouterMessage), JSON_LINE_BYTES_MAX, parseLine);
}

function parseLine(line: Buffer): unknown {
  return line[0] === PACKED ? { t: 'logs', lines: unpackLines(line), dropped: 0 } : parseJsonLine(line);
}
