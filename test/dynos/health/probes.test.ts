import { once } from 'node:events';
import { createServer } from 'node:http';
import { createServer as createHttp2Server } from 'node:http2';
import type { AddressInfo } from 'node:net';
import { Duplex, PassThrough, Readable } from 'node:stream';
import { expect, onTestFinished, test, vi } from 'vitest';
import { CommandProber } from '../../../agent/dynos/health/command-prober.ts';
import { frontPageStatus } from '../../../agent/dynos/health/front-page.ts';
import { probeHttp } from '../../../agent/dynos/health/probe-http.ts';
import { Prober } from '../../../agent/dynos/health/prober.ts';
import type { DynoLife } from '../../../src/dynos/life/types.ts';
import type { Probe } from '../../../src/ledger/health-checks/check-types.ts';
import type { DynoId } from '../../../src/ids.ts';
import { REDIRECT_LOOP, SILENCE } from '../../../src/lib/reports/answer-status.ts';

const never = new Promise<never>(() => {});

function answer(
  { url }: { url?: string | undefined },
  response: { statusCode: number; end(text: string): unknown },
): void {
  if (url === '/hang') return;
  response.statusCode = Number(url?.slice(1));
  response.end('\x1b[31mtwo\nlines');
}

test.each([false, true])('judges status, content and silence (HTTP/2: %s)', async (isHttp2) => {
  const server = (isHttp2 ? createHttp2Server(answer) : createServer(answer)).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const target = { host: '127.0.0.1', port: (server.address() as AddressInfo).port, isHttp2 };
  const ask = (path: string, content = '', ms = 60_000) =>
    probeHttp({ tag: 'http', path, content, headers: [] }, target, ms, new AbortController().signal);
  expect(await ask('/302', 'two')).toEqual({ tag: 'passed' });
  expect(await ask('/503')).toEqual({
    tag: 'failed',
    why: 'GET /503 returned 503: two lines',
    hasAnswered: true,
  });
  expect(await ask('/200', 'three')).toMatchObject({
    why: 'GET /200 lacks the expected content: two lines',
    hasAnswered: true,
  });
  expect(await ask('/hang', '', 50)).toMatchObject({
    why: 'GET /hang timed out after 0.05 s',
    isTimeout: true,
  });
});

test('tells a dyno that answers from a silent one, also if the check cannot', async () => {
  const server = createServer(({ url }, response) => url === '/hang' || response.writeHead(404).end());
  onTestFinished(() => void server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const address = { host: '127.0.0.1', port: (server.address() as AddressInfo).port };
  const life = { address, state: { tag: 'up' }, slot: { type: 'web', listens: true } } as DynoLife;
  const exec = async () => ({
    stdio: Duplex.from({ readable: Readable.from([]), writable: new PassThrough() }),
    ended: Promise.resolve({ status: 1, signal: null }),
    resize: () => never,
    isRunning: async () => false,
  });
  const closing = new AbortController().signal;
  const prober = new Prober({
    runtime: { exec },
    closing,
    speaksHttp2: () => false,
    environment: () => ({}),
  });
  const answers = async (probe: Probe, more = {}) => {
    const check = { probe, timeoutMs: 1_000, intervalMs: 1_000, retries: 1, startPeriodMs: 0 };
    return 'hasAnswered' in (await prober.probe(life, { tag: 'probe', index: 0, check, ...more }));
  };
  const hang = { tag: 'http', path: '/hang', content: '', headers: [] } as const;
  const command = { tag: 'command', command: 'curl' } as const;
  expect(
    await Promise.all([answers(hang), answers(hang, { isDatabaseDown: true }), answers(command)]),
  ).toEqual([false, true, true]);
  server.close();
  expect([await answers(hang, { isDatabaseDown: true }), await answers(command)]).toEqual([false, false]);
});

test("a closed connection is the dyno's fault, unless the agent is stopping", async () => {
  const server = createServer(({ socket }) => socket.destroy()).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const target = { host: '127.0.0.1', port: (server.address() as AddressInfo).port, isHttp2: false };
  const page = { target, url: 'http://blog.localhost' };
  expect(await frontPageStatus(page, new AbortController().signal)).toBe(SILENCE);
  expect(await frontPageStatus(page, AbortSignal.abort())).toBeNull();
});

test.each([
  ['a command that cannot be killed fails', Promise.resolve(true), 'failed'],
  ['a stalled runtime is not blamed on the dyno', never, 'rejected'],
])('%s, and no second command starts', async (_, isRunning, expected) => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const exec = vi.fn(async () => ({
    stdio: new PassThrough(),
    ended: never,
    resize: () => never,
    isRunning: () => isRunning,
  }));
  const prober = new CommandProber({ exec }, 'dyno' as DynoId);
  for (let round = 0; round < 3; round += 1) {
    const outcome = prober.probe({ tag: 'command', command: 'hang' }, 1_000).then(
      ({ tag }) => tag,
      () => 'rejected',
    );
    await vi.advanceTimersByTimeAsync(20_000);
    expect(await outcome).toBe(expected);
  }
  expect(exec).toHaveBeenCalledOnce();
});

test('a sealed command gets its values, and its output does not show them', async () => {
  const stdio = Duplex.from({
    readable: Readable.from(['denied: hun', 'ter2']),
    writable: new PassThrough(),
  });
  const ended = Promise.resolve({ status: 1, signal: null });
  const exec = vi.fn(async () => ({ stdio, ended, resize: () => never, isRunning: async () => false }));
  const outcome = await new CommandProber({ exec }, 'dyno' as DynoId).probe(
    { tag: 'command', command: ['[sealed]', 'ping', '-a${KITH_COMPOSE_ARG_PW}'] },
    60_000,
    { KITH_COMPOSE_ARG_PW: 'hunter2' },
  );
  expect(exec).toHaveBeenCalledWith('dyno', expect.objectContaining({ argv: ['ping', '-ahunter2'] }));
  expect(outcome).toEqual({
    tag: 'failed',
    why: 'the command exited with status 1: denied: ***',
    hasAnswered: true,
  });
});

test.each([
  [{ location: 'https://www.blog.test/' }, 500],
  [{ location: 'https://login.test/' }, 302],
  [{ location: '/' }, REDIRECT_LOOP],
  [{ location: '/', 'set-cookie': 'seen=1' }, 302],
])('a front page that redirects with %o counts as %i', async (headers, status) => {
  const server = createServer((request, response) =>
    (request.headers.host === 'blog.test' ? response.writeHead(302, headers) : response.writeHead(500)).end(),
  ).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const target = { host: '127.0.0.1', port: (server.address() as AddressInfo).port, isHttp2: false };
  const page = { target, url: 'http://blog.test', isOwn: (name: string) => name === 'www.blog.test' };
  expect(await frontPageStatus(page, new AbortController().signal)).toBe(status);
});

test('an app that hangs up on all but browsers has answered', async () => {
  const server = createServer(({ headers, socket }, response) =>
    headers['user-agent']?.startsWith('Mozilla/') ? response.end() : socket.destroy(),
  ).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const target = { host: '127.0.0.1', port: (server.address() as AddressInfo).port, isHttp2: false };
  expect(await frontPageStatus({ target, url: 'http://blog.test' }, new AbortController().signal)).toBe(200);
});
