import { expect, test } from 'vitest';
import { FlowTable } from '../../../../agent/network/router/ports/published/flow-table.ts';
import { FRAME, FrameReader, writeFrame } from '../../../../src/network/routing/published/datagram-frames.ts';
import { proxyHeader } from '../../../../src/network/routing/published/proxy-header.ts';
import { RateLimit } from '../../../../src/network/routing/published/rate-limit.ts';

const SIGNATURE = '0d0a0d0a000d0a515549540a';

test('writes PROXY headers of version 2', () => {
  const tcp = proxyHeader('tcp', { address: '192.0.2.1', port: 258 }, { address: '10.0.0.2', port: 22 });
  expect(tcp.toString('hex')).toBe(`${SIGNATURE}2111000cc00002010a00000201020016`);
  const udp = proxyHeader('udp', { address: 'fd00::a:1', port: 1 }, { address: '::1', port: 53 });
  expect(udp.toString('hex')).toBe(
    `${SIGNATURE}21220024fd00${'0'.repeat(20)}000a0001${'0'.repeat(31)}100010035`,
  );
});

test('reads frames wherever the stream is cut', () => {
  const frames = [
    { flow: 7, kind: FRAME.datagram, data: Buffer.from('query') },
    { flow: 0xffff_ffff, kind: FRAME.end, data: Buffer.of() },
  ];
  const bytes = Buffer.concat(frames.map(({ flow, kind, data }) => writeFrame(flow, kind, data)));
  for (const at of bytes.keys()) {
    const reader = new FrameReader();
    expect([...reader.read(bytes.subarray(0, at)), ...reader.read(bytes.subarray(at))]).toEqual(frames);
  }
});

test('one client gets half of a rate, which starts anew each second', () => {
  const limit = new RateLimit(4);
  expect(['a', 'a', 'a', 'b', 'c', 'd'].map((client) => limit.admits(client, 0))).toEqual([
    true,
    true,
    false,
    true,
    true,
    false,
  ]);
  expect(limit.admits('a', 1_000)).toBe(true);
});

test('new flows displace single queries before a lasting flow, and idle flows end', () => {
  const table = new FlowTable({ flowsMax: 2, briefFlowMs: 30_000, flowIdleMs: 180_000 });
  const ended: string[] = [];
  const add = (name: string): unknown =>
    table.add({
      name,
      client: name,
      activeAt: 0,
      reply: () => {},
      port: { send: () => {}, end: () => ended.push(name) },
    });
  add('call');
  table.use('call', 0);
  for (const name of ['first', 'second']) add(name);
  expect(ended).toEqual(['first']);
  table.sweep(30_000);
  expect(ended).toEqual(['first', 'second']);
  table.sweep(180_000);
  expect(table.isEmpty).toBe(true);
});
