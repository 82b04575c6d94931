import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { Agent, request, type IncomingMessage, type ServerResponse } from 'node:http';
import type { Writable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { eventually } from '../../helpers/eventually.ts';
import { httpDyno } from './helpers/dynos.ts';
import { PATIENT, HOST, routeApp, startRouter, tableOf, target } from './helpers/test-router.ts';

const SEED = process.env['SEED'] ?? '1';
const REQUESTS = Number(process.env['REQUESTS'] ?? 120);
const CLIENTS = 12;
const NOISE = createHash('shake128', { outputLength: 7_000_000 }).update(SEED).digest();
/** Around the sizes at which a wire changes its method. The last one fills the kernel's buffers. */
const SIZES = [1, 2, 50, 300, 1_900, 2_048, 9_000, 16_200, 16_385, 40_000, 70_000, 262_145, 6_000_000];

/** The client and the dyno derive the same choices from a request's path. */
function caseOf(path: string) {
  const dice = createHash('sha256').update(`${SEED}${path}`).digest();
  const pick = <T>(at: number, from: readonly T[]): T => from[dice.readUInt8(at) % from.length] as T;
  const bytes = (at: number): Buffer =>
    NOISE.subarray(dice.readUInt16BE(at + 1)).subarray(0, pick(at, SIZES));
  const method = pick(0, ['GET', 'GET', 'GET', 'GET', 'HEAD', 'DELETE', 'POST', 'PUT']);
  return {
    method,
    upload: method.startsWith('P') ? bytes(1) : Buffer.alloc(0),
    download: bytes(4),
    pieces: pick(7, [1, 1, 2, 7]),
    hasLength: pick(8, [true, false]),
    twist: pick(9, ['none', 'none', 'slow', 'slow', 'hints', 'abort', 'drop', 'cut', 'close'] as const),
  };
}

async function dribble(to: Writable, data: Buffer, pieces: number): Promise<void> {
  const step = Math.ceil(data.length / pieces);
  for (let at = 0; at < data.length; at += step) {
    if (at > 0) await sleep(1);
    to.write(data.subarray(at, at + step));
  }
}

async function answer(path: string, run: number, input: IncomingMessage, out: ServerResponse): Promise<void> {
  const { upload, download, pieces, hasLength, twist } = caseOf(path);
  const { socket } = input;
  if (twist === 'slow') await sleep(30);
  out.setHeader('x-seen', `${path} ${upload.equals(await buffer(input))}`);
  if (twist === 'drop' && run === 1) return void socket.resetAndDestroy();
  if (twist === 'hints') out.writeEarlyHints({ link: '</a>; rel=preload' });
  if (hasLength) out.setHeader('content-length', download.length);
  await dribble(out, twist === 'cut' ? download.subarray(0, -1) : download, pieces);
  if (twist !== 'cut') return void out.end(() => twist === 'close' && socket.destroy());
  out.flushHeaders();
  socket.end();
}

async function check(port: number, agent: Agent, path: string): Promise<void> {
  const { method, upload, download, pieces, hasLength, twist } = caseOf(path);
  const label = `SEED=${SEED} ${method} ${path} ${twist}`;
  const headers = { host: HOST, ...(hasLength && { 'content-length': upload.length }) };
  const out = request({ host: '127.0.0.1', port, agent, method, path, headers });
  void dribble(out, upload, pieces).then(() => out.end());
  const [reply] = (await once(
    out.on('error', () => {}),
    'response',
  )) as [IncomingMessage];
  if (twist === 'drop' && reply.statusCode === 503) return void reply.resume();
  expect(reply.headers['x-seen'], label).toBe(`${path} true`);
  if (twist === 'abort') return void out.destroy();
  if (twist === 'slow') await sleep(30);
  const body = await buffer(reply).catch(() => null);
  if (method !== 'HEAD') expect(body?.equals(download) ?? 'cut', label).toBe(twist === 'cut' ? 'cut' : true);
}

test('delivers every byte to the right client despite slow readers, split writes and closes', async () => {
  const runs = new Map<string, number>();
  await using dyno = await httpDyno((input, out) => {
    const path = input.url ?? '';
    const run = (runs.get(path) ?? 0) + 1;
    runs.set(path, run);
    answer(path, run, input, out).catch(() => out.destroy());
  });
  await using near = await startRouter(PATIENT);
  await using far = await startRouter();
  const members = [near.peer, far.peer];
  const local = target({ port: dyno.port, peer: far.peer });
  const remote = { ...local, local: false, port: far.handle.proxyPort };
  await far.handle.setTable(tableOf(routeApp([local]), { self: far.peer, members }));
  await near.handle.setTable(tableOf(routeApp([remote]), { self: near.peer, members }));
  let sent = 0;
  const client = async (_: unknown, nth: number): Promise<void> => {
    const agent = new Agent({ keepAlive: true });
    while (sent < REQUESTS) await check((nth % 2 ? near : far).handle.httpPort, agent, `/${(sent += 1)}`);
    agent.destroy();
  };
  await Promise.all(Array.from({ length: CLIENTS }, client));
  const repeated = [...runs].filter(([path, count]) => count > 1 && caseOf(path).method === 'POST');
  expect(repeated).toEqual([]);
  await eventually(() => dyno.sockets.size === 0);
});
