import { createServer, type Socket } from 'node:net';
import type { Logger } from 'pino';
import { listenPrivately } from '../../../lib/processes/listen-privately.ts';
import type { LogBatch } from '../logs/log-buffer.ts';
import { onRouterMessages } from './router-greeting.ts';
import { leaveRouter } from './router-lifecycle.ts';
import { logSocketPath } from '../workers/log-link.ts';

/** Receives the workers' log lines in the agent. If it cannot listen, the lines still arrive through the primary. */
export async function openLogServer(
  dir: string,
  log: Logger,
  onLogs: (batch: LogBatch) => void,
): Promise<AsyncDisposable> {
  const workers = new Set<Socket>();
  const server = createServer((socket) => {
    workers.add(socket);
    socket.once('close', () => workers.delete(socket));
    socket.on('error', (err) => log.debug({ err }, 'log connection of a router worker failed'));
    onRouterMessages(socket, (message) => {
      if (message.t === 'logs') onLogs(message);
    });
  });
  const warn = (err: unknown): void => log.warn({ err }, 'router workers cannot send log lines directly');
  await listenPrivately(server, logSocketPath(dir)).catch(warn);
  server.on('error', warn);
  return {
    async [Symbol.asyncDispose]() {
      server.close();
      await Promise.all([...workers].map(leaveRouter));
    },
  };
}
