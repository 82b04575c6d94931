import { once } from 'node:events';
import { createServer } from 'node:http';
import { join } from 'node:path';
import type { Duplex } from 'node:stream';
import { pino } from 'pino';
import { expect, onTestFinished, test, vi } from 'vitest';
import { EngineWatch } from '../../../agent/dynos/runtimes/docker/engine-watch.ts';
import { KeptHelper } from '../../../agent/dynos/runtimes/docker/kept-helper.ts';
import { connectEngine } from '../../../agent/lib/docker/engine.ts';
import { startLineHelper } from '../../../agent/lib/docker/line-helper.ts';
import { tempDir } from '../../helpers/temp-dir.ts';

const frameOf = (text: string) =>
  Buffer.concat([Buffer.of(1, 0, 0, 0, 0, 0, 0, text.length), Buffer.from(text)]);

/** An Engine whose helpers answer with their number, or exit at once after `lastWords`. */
async function setUp(lastWords?: string) {
  const dir = await tempDir();
  const path = join(dir.path, 'docker.sock');
  const helpers: Duplex[] = [];
  const server = createServer(({ url = '' }, response) => {
    if (url.includes('/events')) response.flushHeaders();
    else response.writeHead(url.includes('/start') ? 204 : 200).end('{"Id":"helper"}');
  });
  server.on('upgrade', (_request, socket) => {
    const number = helpers.push(socket);
    socket.on('error', () => {}).on('end', () => socket.end());
    socket.write('HTTP/1.1 101 UPGRADED\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n');
    if (lastWords !== undefined) socket.resume().end(lastWords && frameOf(lastWords));
    else
      socket.on(
        'data',
        (data: Buffer) => data.includes('who\n') && socket.write(frameOf(`${number}\nend\n`)),
      );
  });
  await once(server.listen(path), 'listening');
  onTestFinished(async () => {
    server.close().closeAllConnections();
    await dir[Symbol.asyncDispose]();
  });
  return { engine: await connectEngine(`unix://${path}`), helpers, closer: new AbortController() };
}

test('a helper is reused, replaced after its exit, and ended with the runtime', async () => {
  const { engine, helpers, closer } = await setUp();
  const kept = new KeptHelper(
    { helper: { engine, image: '', peer: '' }, closing: closer.signal },
    () => ({}),
  );
  const ask = () => kept.ask(10_000, 'a question', 'who');
  expect([await ask(), await ask()]).toEqual(['1\n', '1\n']);
  helpers[0]?.destroy();
  expect(await ask()).toBe('2\n');
  closer.abort();
  await expect(ask()).rejects.toThrow('aborted');
  await expect.poll(() => helpers.map(({ destroyed }) => destroyed)).toEqual([true, true]);
});

test.for(['', 'failed'])('a helper that exits during its start ends its lines after %j', async (text) => {
  const { lines } = await startLineHelper((await setUp(text)).engine, {});
  expect((await Array.fromAsync(lines)).join()).toBe(text);
});

test('the subscription to events ends with the runtime', async () => {
  const { engine, closer } = await setUp();
  const listeners = { onEvent: vi.fn(), onConnected: vi.fn(), onAvailable: vi.fn() };
  const log = pino({ level: 'silent' });
  const watch = new EngineWatch({ ...listeners, engine, peer: '', closing: closer.signal, log });
  await watch.connected;
  closer.abort();
  await watch.closed;
  expect(listeners.onConnected).toHaveBeenCalledOnce();
});
