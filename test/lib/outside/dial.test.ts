import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { Worker } from 'node:worker_threads';
import { expect, test, vi } from 'vitest';
import { answeringLookup, dial, dialAny } from '../../../outside/dial.ts';
import { firstToOpen } from '../../../outside/first-to-open.ts';
import { freePort } from '../../helpers/free-port.ts';

// 0.0.0.0 leads to 127.0.0.1, but does not count as loopback. Nothing listens on the others.
vi.mock('node:dns/promises', () => ({
  lookup: () => Promise.resolve(['0.0.0.0', '::1', '127.0.0.3'].map((address) => ({ address }))),
}));

const NEVER = new AbortController().signal;
const STALLING = `
  const { parentPort, workerData } = require('node:worker_threads');
  const server = require('node:net').createServer((socket) => socket.on('error', () => {}));
  server.listen({ host: '127.0.0.1', port: 0, backlog: 1 }, () => {
    parentPort.postMessage(server.address().port);
    Atomics.wait(workerData, 0, 0);
  });`;

/** A port whose queue is full. Linux ignores attempts to connect until `resume`, and then accepts their repetition. */
async function stalledPort(): Promise<AsyncDisposable & { readonly port: number; resume(): void }> {
  const flag = new Int32Array(new SharedArrayBuffer(4));
  const worker = new Worker(STALLING, { eval: true, workerData: flag });
  const [port] = (await once(worker, 'message')) as [number];
  const queued = [0, 1].map(() => connect(port, '127.0.0.1').on('error', () => {}));
  await Promise.all(queued.map((socket) => once(socket, 'connect')));
  return {
    port,
    resume() {
      Atomics.store(flag, 0, 1);
      Atomics.notify(flag, 0);
    },
    async [Symbol.asyncDispose]() {
      for (const socket of queued) socket.destroy();
      await worker.terminate();
    },
  };
}

test('reaches a distant server whose other addresses are unreachable', async () => {
  await using far = await stalledPort();
  const own = dial('far.example', far.port, null, NEVER);
  const library = connect({ host: 'far.example', port: far.port, lookup: answeringLookup(far.port) });
  // Node alone would have given up by now.
  setTimeout(() => far.resume(), 400);
  const [socket] = await Promise.all([own, once(library, 'connect')]);
  expect([socket.remoteAddress, library.remoteAddress]).toEqual(['127.0.0.1', '127.0.0.1']);
  for (const each of [socket, library]) each.destroy();
});

test('passes over an address that stays silent', async () => {
  await using silent = await stalledPort();
  await using server = createServer((socket) => socket.destroy());
  await once(server.listen(silent.port, '127.0.0.2'), 'listening');
  const socket = await dialAny(['127.0.0.1', '127.0.0.2'], silent.port, NEVER);
  expect(socket.remoteAddress).toBe('127.0.0.2');
  socket.destroy();
});

test('names one cause if every address fails', async () => {
  await expect(dialAny(['::1', '127.0.0.1'], await freePort(), NEVER)).rejects.toThrow(
    /^connect ECONNREFUSED/,
  );
});

test('the first success cancels the other attempts, and closes one that opens anyway', async () => {
  const late = Promise.withResolvers<string>();
  const discarded = Promise.withResolvers<string>();
  const slow = (signal: AbortSignal): Promise<string> => {
    signal.addEventListener('abort', () => late.resolve('slow'));
    return late.promise;
  };
  const attempts = [slow, () => Promise.reject(new Error('no')), () => Promise.resolve('quick')];
  expect(await firstToOpen(attempts, 1, discarded.resolve, NEVER)).toBe('quick');
  expect(await discarded.promise).toBe('slow');
});
