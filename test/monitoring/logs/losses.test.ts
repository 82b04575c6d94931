import { EventEmitter } from 'node:events';
import type { Socket } from 'node:net';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { LogBuffer } from '../../../agent/network/router/logs/log-buffer.ts';
import { RouterNews } from '../../../agent/network/router/agent-side/router-news.ts';
import { AgentLink } from '../../../agent/dynos/runtimes/keeper/agent-link.ts';
import type { KeptDyno } from '../../../agent/dynos/runtimes/keeper/kept-dyno.ts';
import { LogRing } from '../../../agent/dynos/runtimes/keeper/log-ring.ts';
import type { AppId, PeerId } from '../../../src/ids.ts';
import { LogPage, parsePage } from '../../../src/monitoring/logs/page.ts';

function fill(ring: LogRing, count: number): LogRing {
  const line = Buffer.alloc(1_000, 'x');
  for (let at = 0; at < count; at += 1) ring.append(line, 0, line.length, 1);
  return ring;
}

test('every router line is delivered or counted for its app, through a worker and a starting agent', () => {
  const news = new RouterNews();
  let isAgentUp = false;
  const primary = new LogBuffer(6_000, (batch) => {
    if (isAgentUp) news.tell({ t: 'logs', ...batch });
    return isAgentUp;
  });
  const worker = new LogBuffer(50, (batch) => {
    primary.pushBatch(batch);
    return true;
  });
  for (let at = 0; at < 300; at += 1) worker.push({ app: 'blog' as AppId, timeUs: 1, text: '' });
  worker.flush();
  for (let at = 0; at < 7_000; at += 1) primary.push({ app: 'shop' as AppId, timeUs: 1, text: '' });
  isAgentUp = true;
  primary.flush();
  const counts: Record<string, number> = {};
  news.onLostLogs((app, count) => (counts[app] = (counts[app] ?? 0) + count));
  news.onLog(({ app }) => (counts[app] = (counts[app] ?? 0) + 1));
  expect(counts).toEqual({ blog: 300, shop: 7_000 });
});

test('the keeper holds up to 16 MiB for an agent that is behind', () => {
  const ring = new LogRing();
  ring.read(1, 1);
  expect(fill(ring, 15_000).read(1, 1)[0]?.[0]).toBe(1);
  expect(fill(ring, 5_000).read(1, 1)[0]?.[0]).toBeGreaterThan(3_000);
});

test('dynos take turns even if every batch fills the socket to the agent', async () => {
  const sent: string[] = [];
  const write = (line: string): boolean => {
    sent.push((JSON.parse(line) as { dyno: string }).dyno);
    return false;
  };
  const socket = Object.assign(new EventEmitter(), { writable: true, write });
  const link = new AgentLink(socket as unknown as Socket);
  for (const [id, count] of Object.entries({ loud: 500, quiet: 1 })) {
    const dyno = { id, isStarted: true, ring: fill(new LogRing(), count), record: () => ({ exited: null }) };
    link.follow(dyno as unknown as KeptDyno, { seq: 0, listening: true, exited: false });
  }
  await nextTurn();
  socket.emit('drain');
  await nextTurn();
  expect(sent).toEqual(['loud', 'quiet']);
});

test('a truncated page yields only its whole lines', () => {
  const [app, peer] = ['blog' as AppId, 'a' as PeerId];
  const lines = (['app', 'app', 'heroku'] as const).map((source, seq) => ({
    app,
    peer,
    seq,
    source,
    timeUs: 5,
    process: 'web.1',
    text: '🌲'.repeat(seq),
  }));
  const page = new LogPage(Buffer.alloc(0));
  for (const line of lines) page.add(line.seq, line);
  expect(parsePage(page.bytes, app, peer, 0).toArray()).toEqual(lines.slice(1));
  for (let end = 0; end < page.bytes.length; end += 1) {
    const parsed = parsePage(page.bytes.subarray(0, end), app, peer, -1).toArray();
    expect(parsed).toEqual(lines.slice(0, parsed.length));
  }
});
