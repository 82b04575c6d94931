import { connect } from 'node:net';
import * as fc from 'fast-check';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { AppId, DynoId } from '../../../src/ids.ts';
import type { RouteApp } from '../../../src/network/routing/table.ts';
import { eventually } from '../../helpers/eventually.ts';
import { send, sendRaw } from './helpers/client.ts';
import { scriptedDyno, type Script, type ScriptedDyno } from './helpers/scripted-dyno.ts';
import { routeApp, startRouter, tableOf, target, type TestRouter } from './helpers/test-router.ts';

/** Hostnames that reach the same dyno directly and through another peer's router. */
const WAYS = ['near.localhost', 'far.localhost'] as const;
const MIB = 1024 * 1024;

let near: TestRouter;
let far: TestRouter;
let dyno: ScriptedDyno;

beforeAll(async () => {
  dyno = await scriptedDyno();
  near = await startRouter();
  far = await startRouter();
  const members = [near.peer, far.peer];
  const here = target({ port: dyno.port });
  const there = target({
    dyno: `dyno-${dyno.port}` as DynoId,
    peer: far.peer,
    local: false,
    port: far.handle.proxyPort,
  });
  const app = (name: string, up: RouteApp['up']): RouteApp => ({
    ...routeApp(up),
    app: name as AppId,
    name,
  });
  const apps = { near: app('near', [here]), far: app('far', [there]) };
  const names = { near: 'near' as AppId, far: 'far' as AppId };
  await far.handle.setTable(tableOf(routeApp([here]), { self: far.peer, members }));
  await near.handle.setTable(tableOf(routeApp([here]), { self: near.peer, members, apps, names }));
});

afterAll(async () => {
  await near[Symbol.asyncDispose]();
  await far[Symbol.asyncDispose]();
  await dyno[Symbol.asyncDispose]();
});

const says =
  (text: string): Script =>
  (socket) =>
    socket.resume().end(Buffer.from(text, 'latin1'));

async function ask(host: string, script: Script, method = 'GET') {
  return await send(near.handle.httpPort, { path: dyno.on(script), method, headers: { host } });
}

test.for([
  [
    'both Transfer-Encoding and Content-Length',
    'HTTP/1.1 200 OK\r\nContent-Length: 2\r\nTransfer-Encoding: chunked\r\n\r\n5\r\nhello\r\n0\r\n\r\n',
  ],
  ['HTTP/1.0 and no length', 'HTTP/1.0 200 OK\r\n\r\nhello'],
  ['HTTP/1.0 and chunks', 'HTTP/1.0 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n5\r\nhello\r\n0\r\n\r\n'],
  ['no reason phrase', 'HTTP/1.1 200\r\nContent-Length: 5\r\n\r\nhello'],
  ['bare LFs', 'HTTP/1.1 200 OK\nTransfer-Encoding: chunked\n\n5\nhello\n0\n\n'],
  [
    'a space after the size of a chunk',
    'HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n5 \r\nhello\r\n0\r\n\r\n',
  ],
  ['more data than its Content-Length', 'HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nhello, world'],
] as const)('delivers a response with %s', async ([, text]) => {
  for (const host of WAYS) {
    const reply = await ask(host, says(text));
    expect(reply).toMatchObject({ status: 200, body: 'hello' });
    expect(reply.headers['date']).toMatch(/ GMT$/);
  }
});

test('for any response, sends a non-idempotent request once and limits retries of other requests', async () => {
  const piece = fc.constantFrom(
    'HTTP/1.1 200 OK\r\n',
    'HTTP/1.1 100 Continue\r\n\r\n',
    'HTTP/1.1 101 Switching Protocols\r\n\r\n',
    'HTTP/1.0 500\r\n',
    'Content-Length: 5\r\n',
    'Content-Length: 6\r\n',
    'Transfer-Encoding: chunked\r\n',
    'X\r\n',
    '\r\n',
    '\n',
    '5 \r\nhello\r\n',
    'five\r\n',
    '0\r\n\r\n',
    '\0',
  );
  const ending = fc.constantFrom('end', 'destroySoon', 'resetAndDestroy');
  const answer = fc.tuple(fc.array(piece, { maxLength: 6 }), ending);
  const method = fc.constantFrom('GET', 'POST', 'PATCH', 'DELETE');
  await fc.assert(
    fc.asyncProperty(answer, method, fc.constantFrom(...WAYS), async ([pieces, end], name, host) => {
      const path = dyno.on((socket) =>
        socket.resume().write(`${pieces.join('')} `.slice(0, -1), () => socket[end]()),
      );
      const head = `${name} ${path} HTTP/1.1\r\nHost: ${host}\r\nContent-Length: 0\r\nConnection: close\r\n\r\n`;
      const said = await sendRaw(near.handle.httpPort, head);
      const line = await eventually(() => near.lines.find((each) => each.includes(` path="${path}" `)));
      expect(dyno.asked(path)).toBeGreaterThan(0);
      expect(dyno.asked(path)).toBeLessThanOrEqual(name === 'GET' || name === 'DELETE' ? 10 : 1);
      // The logged status matches the client's, unless part of a response had already been sent.
      const status = / status=(\d+) /.exec(line)?.[1];
      const isPart = /code=H1[78]/.test(line) && said.includes('\r\nVia: ');
      expect(said).toContain(isPart ? 'HTTP/1.1 ' : `HTTP/1.1 ${status} `);
    }),
    { numRuns: 60, seed: 7 },
  );
});

/** Sends all of a large request before it reads a byte, as many clients do. */
async function upload(host: string, path: string, bytes: number): Promise<string> {
  const socket = connect(near.handle.httpPort, '127.0.0.1').pause();
  const errors: Error[] = [];
  socket.on('error', (error) => errors.push(error));
  const closed = new Promise((resolve) => socket.once('close', resolve));
  socket.write(`POST ${path} HTTP/1.1\r\nHost: ${host}\r\nContent-Length: ${bytes}\r\n\r\n`);
  const block = Buffer.alloc(MIB);
  for (let sent = 0; sent < bytes && errors.length === 0; sent += MIB) {
    await new Promise((resolve) => void socket.write(block, resolve));
  }
  let text = '';
  socket.setEncoding('latin1').on('data', (data: string) => (text += data));
  socket.end();
  socket.resume();
  await closed;
  expect(errors).toEqual([]);
  return text;
}

const TOO_MUCH = 'HTTP/1.1 413 Content Too Large\r\nContent-Length: 8\r\n\r\ntoo much';

test.for([
  ['keeps reading', (socket) => socket.resume().write(TOO_MUCH)],
  ['stops reading', (socket) => socket.write(TOO_MUCH)],
  ['closes', (socket) => socket.write(TOO_MUCH, () => socket.destroy())],
  [
    'closes after a response without a length',
    (socket) => socket.write('HTTP/1.0 413 No\r\n\r\ntoo much', () => socket.destroy()),
  ],
] satisfies [string, Script][])(
  'delivers an early response to a large upload when the dyno %s',
  async ([, script]) => {
    for (const host of WAYS) {
      const text = await upload(host, dyno.on(script), 40 * MIB);
      expect(text).toMatch(/^HTTP\/1\.1 413 /);
      expect(text).toContain('too much');
    }
  },
);

test('a truncated response without a length does not look complete', async () => {
  for (const host of WAYS) {
    const script: Script = (socket) => {
      socket.write('HTTP/1.0 200 OK\r\n\r\nhalf', () => socket.resetAndDestroy());
    };
    await expect(ask(host, script)).rejects.toThrow('aborted');
    const path = dyno.on(script);
    const error = new Promise((resolve) => {
      const socket = connect(near.handle.httpPort, '127.0.0.1');
      socket
        .on('error', resolve)
        .on('end', () => resolve('a proper end'))
        .resume();
      socket.write(`GET ${path} HTTP/1.0\r\nHost: ${host}\r\n\r\n`);
    });
    expect(await error).toMatchObject({ code: 'ECONNRESET' });
  }
});

test('supports keep-alive for HTTP/1.0 clients that request it', async () => {
  for (const host of WAYS) {
    const path = dyno.on(says('HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nhello'));
    const request = (connection: string): string =>
      `GET ${path} HTTP/1.0\r\nHost: ${host}\r\nConnection: ${connection}\r\n\r\n`;
    const said = await sendRaw(near.handle.httpPort, request('Keep-Alive') + request('close'));
    expect(said.match(/\r\nConnection: [a-z-]+\r\n\r\nhello/g)).toEqual([
      '\r\nConnection: keep-alive\r\n\r\nhello',
      '\r\nConnection: close\r\n\r\nhello',
    ]);
  }
});
