import { once } from 'node:events';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { afterAll, expect, test } from 'vitest';
import { eventually } from '../../helpers/eventually.ts';
import { sendRaw } from './helpers/client.ts';
import { HOST, routeApp, startRouter, tableOf } from './helpers/test-router.ts';

const router = await startRouter();
afterAll(() => router[Symbol.asyncDispose]());
await router.handle.setTable(tableOf(routeApp([])));
const port = router.handle.httpPort;

const LONG = 'x'.repeat(9_000);
const H = `Host: ${HOST}\r\n`;

async function lineWith(part: string): Promise<string> {
  return await eventually(() => router.lines.find((line) => line.includes(part)));
}

test.for([
  [414, 'the first line is too long', `GET /${LONG} HTTP/1.1\r\n${H}\r\n`],
  [431, 'a header is too long', `GET /a HTTP/1.1\r\nCookie: ${LONG.repeat(8)}\r\n${H}\r\n`],
  [417, 'unsupported expect header value', `POST /b HTTP/1.1\r\n${H}Expect: the best\r\n\r\n`],
  [405, 'its method is CONNECT', `CONNECT ${HOST}:443 HTTP/1.1\r\n${H}\r\n`],
  [400, 'a control character in the head', `GET /c\x1b[2J HTTP/1.1\r\n${H}\r\n`],
] as const)("explains a %i rejection in the response and the app's log", async (each) => {
  const [status, reason, request] = each;
  const said = await sendRaw(port, request);
  expect(said).toMatch(new RegExp(`^HTTP/1.1 ${status} [^]*This request was refused: `));
  expect(said.includes('\r\nAllow: GET, HEAD, ')).toBe(status === 405);
  const line = await lineWith(` status=${status} `);
  expect(line).toContain(`at=error code=H26 cause="${reason}" desc="Request Error" method=`);
  expect(line).toMatch(/^[\x20-\x7e]+$/);
});

test('does not log a rejected request with a missing, duplicate or unknown Host', async () => {
  const before = router.lines.length;
  for (const hosts of ['', `${H}${H}`, 'Host: other.example\r\n'])
    expect(await sendRaw(port, `GET /d HTTP/1.1\r\n${hosts}Expect: x\r\n\r\n`)).toMatch(/^HTTP\/1\.1 4/);
  await sendRaw(port, `GET /last HTTP/1.1\r\n${H}Expect: x\r\n\r\n`);
  await lineWith('/last');
  expect(router.lines).toHaveLength(before + 1);
});

test('rejects an oversized URL once the Host header arrives or input stops', async () => {
  const socket = connect({ port, host: '127.0.0.1', allowHalfOpen: true });
  await once(socket, 'connect');
  const said = text(socket);
  await new Promise((resolve) => void socket.write(`GET /slow${LONG}`, resolve));
  socket.write(`${LONG} HTTP/1.1\r\n${H}`);
  expect(await said).toMatch(/^HTTP\/1\.1 414 /);
  socket.destroy();
  await lineWith('path="/slowx');
  const silent = connect({ port, host: '127.0.0.1', allowHalfOpen: true });
  silent.end(`GET /${LONG}`);
  expect(await text(silent)).toMatch(/^HTTP\/1\.1 414 /);
});
