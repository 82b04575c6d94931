import { PassThrough } from 'node:stream';
import { expect, onTestFinished, test, vi } from 'vitest';
import { HOLD_MS, joinReports, PASSED_AFTER_MISS } from '../../../agent/network/router/ports/join-reports.ts';

function report(written: number, synced: number, replayed: number, wantsAnswer = false) {
  const bytes = Buffer.alloc(39);
  bytes.write('d\0\0\0\x26r');
  for (const [at, position] of [written, synced, replayed].entries())
    bytes.writeBigUInt64BE(BigInt(position), 6 + 8 * at);
  bytes[38] = Number(wantsAnswer);
  return bytes;
}

/** A follower that has reported position 1. */
function start() {
  vi.useFakeTimers({ toFake: ['setTimeout'] });
  onTestFinished(() => void vi.useRealTimers());
  const [client, server] = [new PassThrough(), new PassThrough()];
  const rewrite = joinReports(client, server);
  const send = (chunk: Buffer) => rewrite(chunk, client);
  expect(send(report(1, 1, 1))).toEqual(report(1, 1, 1));
  return { client, server, send };
}

test('reports of a write and a replay travel with the next report of a sync', () => {
  const { send, server } = start();
  const reports = [report(2, 2, 1), report(2, 2, 2), report(3, 2, 2), report(3, 3, 2)];
  expect(reports.map(send)).toEqual([reports[0], null, null, Buffer.concat(reports.slice(1))]);
  vi.runAllTimers();
  expect(server.read()).toBeNull();
});

test.for([
  ['a request for an answer', report(3, 1, 1, true)],
  ['a part of a report', report(3, 1, 1).subarray(0, 20)],
  ['another message of that length', Buffer.alloc(39)],
  ['a sync between other reports', Buffer.concat([report(3, 1, 1), report(3, 3, 1), report(3, 3, 3)])],
  ['a flood of reports', Buffer.concat(Array.from({ length: 8 }, () => report(3, 1, 1)))],
] as const)('%s passes at once, behind what was held', ([, chunk]) => {
  const { send } = start();
  send(report(2, 1, 1));
  expect(send(chunk)).toEqual(Buffer.concat([report(2, 1, 1), chunk]));
});

test('a report leaves alone if no sync follows, and the next ones are not held', () => {
  const { send, server } = start();
  send(report(2, 1, 1));
  vi.advanceTimersByTime(HOLD_MS);
  expect(server.read()).toEqual(report(2, 1, 1));
  const sent = Array.from({ length: PASSED_AFTER_MISS + 1 }, (_, at) => send(report(3 + at, 1, 1)));
  expect(sent.indexOf(null)).toBe(PASSED_AFTER_MISS);
  vi.advanceTimersByTime(HOLD_MS);
  expect(server.read()).toEqual(report(3 + PASSED_AFTER_MISS, 1, 1));
});

test('a held report leaves when the follower ends', () => {
  const { send, client, server } = start();
  send(report(2, 1, 1));
  client.emit('end');
  expect(server.read()).toEqual(report(2, 1, 1));
});

test('an idle follower starts no timer', () => {
  expect(start().send(report(1, 1, 1))).toEqual(report(1, 1, 1));
  expect(vi.getTimerCount()).toBe(0);
});
