import type { ServerResponse } from 'node:http';
import { expect, test } from 'vitest';
import { runCli } from '../../cli/lib/line/run-cli.ts';
import { eventually } from '../helpers/eventually.ts';
import { fakeWorld, runKith } from './run-kith.ts';
import { StubApi, type Recorded } from './stub-api.ts';

const SESSION = 'POST /apps/blog/log-sessions';

function lineOf(text: string): string {
  return `2026-01-02T03:04:05.000000+00:00 app[web.1]: ${text}`;
}

function event(id: number, text: string): string {
  return `id: ${id}\ndata: ${lineOf(text)}\n\n`;
}

function openStream(response: ServerResponse): ServerResponse {
  return response.writeHead(200, { 'content-type': 'text/event-stream' });
}

function envOf(stub: StubApi): Record<string, string> {
  return { KITH_HOST: stub.host, KITH_APP: 'blog' };
}

test('logs sends its flags, streams from the connected peer and prints lines unchanged', async () => {
  await using stub = await StubApi.start();
  stub.on(SESSION, { logplex_url: 'http://elsewhere:1/log-sessions/one?x=1' });
  stub.on('GET /log-sessions/one?x=1', (_request: Recorded, response: ServerResponse) => {
    openStream(response).end(`retry: 10\n\n${event(1, 'one')}: ping\n\n${event(2, 'two é')}`);
  });
  const ran = await runKith(['logs', '-n', '5', '-s', 'app', '-d', 'web.1'], { env: envOf(stub) });
  expect(ran).toEqual({ status: 0, stdout: `${lineOf('one')}\n${lineOf('two é')}\n`, stderr: '' });
  expect(stub.sent(SESSION).body).toEqual({ lines: 5, tail: false, source: 'app', dyno: 'web.1' });
});

test('a tail resumes after the last line received when its connection closes or breaks', async () => {
  await using stub = await StubApi.start();
  stub.on(SESSION, { logplex_url: '/log-sessions/one' });
  const lastIds: unknown[] = [];
  stub.on('GET /log-sessions/one', ({ headers }: Recorded, response: ServerResponse) => {
    lastIds.push(headers['last-event-id']);
    const turn = lastIds.length;
    openStream(response).write(`retry: 5\n\n${event(turn, `line ${turn}`)}`);
    if (turn === 1) response.end();
    if (turn === 2) setImmediate(() => response.destroy());
  });
  const world = fakeWorld({ env: envOf(stub) });
  const running = runCli(['logs', '--tail'], world);
  await eventually(() => world.text('stdout').includes('line 3'));
  expect(world.text('stdout')).toBe([1, 2, 3].map((turn) => `${lineOf(`line ${turn}`)}\n`).join(''));
  expect(lastIds).toEqual([undefined, '1', '2']);
  expect(world.text('stderr')).toContain('Lost the connection to the agent. Reconnecting…');
  stub.on('GET /log-sessions/one', (_request: Recorded, response: ServerResponse) =>
    response.writeHead(401).end(),
  );
  stub.disconnect();
  expect(await running).toBe(2);
});

test('a tail opens a new session if a restarted peer has lost the old one, even if the first try fails', async () => {
  await using stub = await StubApi.start();
  let sessions = 0;
  stub.on(SESSION, (_request: Recorded, response: ServerResponse) => {
    sessions += 1;
    if (sessions === 2) response.destroy();
    else response.end(JSON.stringify({ logplex_url: `/log-sessions/${Math.min(sessions, 2)}` }));
  });
  stub.on('GET /log-sessions/1', (_request: Recorded, response: ServerResponse) => {
    stub.refuse('GET /log-sessions/1', 404, { id: 'not_found', message: 'this session is over' });
    openStream(response).end(`retry: 5\n\n${event(1, 'before')}`);
  });
  stub.on('GET /log-sessions/2', (_request: Recorded, response: ServerResponse) => {
    openStream(response).write(event(2, 'after'));
  });
  const world = fakeWorld({ env: envOf(stub) });
  const running = runCli(['logs', '-t'], world);
  await eventually(() => world.text('stdout').includes('after'));
  expect(stub.sent('GET /log-sessions/2').headers['last-event-id']).toBe('1');
  expect(world.text('stderr')).not.toContain('this session is over');
  stub.refuse('GET /log-sessions/2', 401, {});
  stub.disconnect();
  expect(await running).toBe(2);
});

test('without --tail a broken connection is an error', async () => {
  await using stub = await StubApi.start();
  stub.on(SESSION, { logplex_url: '/log-sessions/one' });
  stub.on('GET /log-sessions/one', (_request: Recorded, response: ServerResponse) => {
    openStream(response).write(event(1, 'one'));
    setImmediate(() => response.destroy());
  });
  const ran = await runKith(['logs'], { env: envOf(stub) });
  expect(ran.status).toBe(1);
  expect(ran.stdout).toContain('one');
});

test('rejects an invalid line count before sending a request', async () => {
  await using stub = await StubApi.start();
  expect(await runKith(['logs', '-n', 'many'], { env: envOf(stub) })).toMatchObject({ status: 2 });
  expect(stub.requests).toEqual([]);
});

test.each(['logs', 'ps', 'ps --all'])(
  '%s names the hosts that it could not ask, on stderr only',
  async (line) => {
    await using stub = await StubApi.start();
    stub.on(SESSION, { logplex_url: '/log-sessions/one' });
    stub.on('GET /log-sessions/one', (_request: Recorded, response: ServerResponse) => {
      openStream(response).end(event(1, 'one'));
    });
    for (const path of ['/apps', '/apps/blog/dynos', '/apps/blog/formation', '/kith/apps/blog/unplaced'])
      stub.on(`GET ${path}`, []);
    stub.on('GET /kith/apps/blog/crashes', []);
    const before = await runKith(line.split(' '), { env: envOf(stub) });
    stub.on('GET /kith/peers', [
      { name: 'office', state: 'alive' },
      { name: 'leeds', state: 'down' },
    ]);
    expect(await runKith(line.split(' '), { env: envOf(stub) })).toEqual({
      status: 0,
      stdout: before.stdout,
      stderr: expect.stringContaining('Could not ask leeds (down).'),
    });
  },
);
