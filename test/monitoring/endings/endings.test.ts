import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { pino } from 'pino';
import { expect, onTestFinished, test } from 'vitest';
import { EndingStore } from '../../../agent/monitoring/endings/ending-store.ts';
import { AgentEndings } from '../../../agent/monitoring/endings/agent-endings.ts';
import type { AppId, DynoId, JobId, PeerId } from '../../../src/ids.ts';
import type { Ending, EndingNote } from '../../../src/monitoring/endings/ending.ts';
import { foldFailures, withCopies, withNote } from '../../../src/monitoring/endings/fold-endings.ts';
import { fairShare, pruneEndings } from '../../../src/monitoring/endings/prune-endings.ts';
import { lastLinesSince } from '../../../src/ledger/log-retention/retention.ts';
import { recentCrashes } from '../../../src/api/dynos/crash.ts';
import { testChores } from '../../helpers/chores.ts';
import { MemoryNetwork } from '../../helpers/memory-mesh.ts';
import { WatchedDisk } from '../../helpers/watched-disk.ts';

const HOUR = 3_600_000;
const SHOP = 'shop' as AppId;
const JOB = 'report' as JobId;
const CRASH: EndingNote = { app: SHOP, process: 'web.1', kind: 'exit', text: 'exited', lines: ['KeyError'] };
const SOON = { timeout: 20_000 };

function noted(notes: readonly (Partial<EndingNote> & { now?: number })[], host = 'ash') {
  return notes.reduce<readonly Ending[]>(
    (endings, { now = 0, ...note }, at) =>
      withNote(endings, { ...CRASH, ...note }, { id: `${host}-${at}`, host: host as PeerId, now }),
    [],
  );
}

function cluster() {
  const disk = new WatchedDisk();
  const network = new MemoryNetwork();
  const world = { live: new Set<PeerId>(), apps: new Map(), linesSince: 0, changes: 0 };
  const listeners: (() => void)[] = [];
  const announce = () => {
    world.changes += 1;
    for (const listener of listeners) listener();
  };
  const start = async (name: string) => {
    const mesh = network.add(name);
    const closing = new AbortController();
    const chores = testChores({ closing: closing.signal });
    chores.follow({ listen: (listener: () => void) => listeners.push(listener) } as never);
    const parts = {
      folder: disk.at(name),
      localPeer: {
        self: mesh.self,
        view: () => ({ apps: world.apps }) as never,
        peers: () => [...world.live].map((peer) => ({ peer, verdict: 'alive' as const, facts: null })),
        trashTime: () => 0,
      },
      mesh,
      jobs: { runsOf: () => [] },
      linesSince: () => world.linesSince,
      verdictChanges: () => world.changes,
      chores,
      log: pino({ level: 'silent' }),
    };
    const endings = new AgentEndings(parts);
    world.live.add(mesh.self);
    await endings.resume();
    announce();
    const kill = async () => {
      closing.abort();
      world.live.delete(mesh.self);
      announce();
      await chores.settled();
    };
    onTestFinished(kill);
    const files = () => readdirSync(parts.folder).filter((file) => file.endsWith('.json'));
    const stored = () =>
      files()
        .map((file) => readFileSync(join(parts.folder, file), 'utf8'))
        .join();
    return { endings, parts, kill, stored };
  };
  return { disk, world, announce, start };
}

test('repeats fold into one row, which keeps the first lines and the latest', () => {
  const notes = [{}, { now: HOUR, lines: ['second'] }, { now: 2 * HOUR, process: 'web.2', lines: ['third'] }];
  expect(foldFailures(noted([...notes, { kind: 'memory' }, { now: 4 * HOUR }]))).toMatchObject([
    { count: 1, firstAt: 4 * HOUR },
    {
      count: 3,
      firstAt: 0,
      lastAt: 2 * HOUR,
      process: 'web.2',
      lines: ['third'],
      first: { lines: ['KeyError'] },
    },
    { count: 1, kind: 'memory' },
  ]);
});

test('a crash that the next agent finds again counts once', () => {
  const dyno = 'one' as DynoId;
  expect(noted([{ dyno }, { dyno, lines: [] }])).toMatchObject([{ count: 1, lines: ['KeyError'] }]);
});

test('each failure counts once, with wrong clocks and with copies that are lost, late or repeated', () => {
  const times = fc.array(fc.record({ now: fc.nat(5 * HOUR) }));
  fc.assert(
    fc.property(times, times, fc.array(fc.nat(12)), (atAsh, atBirch, deliveries) => {
      const birch = deliveries.reduce(
        (held, length) => withCopies(held, noted(atAsh.slice(0, length)), 'ash' as PeerId),
        noted(atBirch, 'birch'),
      );
      const total = (rows: readonly Ending[]) =>
        foldFailures(rows).reduce((sum, { count }) => sum + count, 0);
      expect(total([...noted(atAsh), ...birch])).toBe(atAsh.length + atBirch.length);
      expect(total(birch)).toBe(Math.min(atAsh.length, Math.max(0, ...deliveries)) + atBirch.length);
    }),
    { seed: 1 },
  );
});

test("a busy job pushes out neither another app's rows, nor its own app's crash, nor a run in its history", () => {
  const runs = Array.from({ length: 100 }, () => ({ kind: 'good-run' as const, job: JOB }));
  const all = noted([{ app: 'blog' as AppId }, {}, ...runs]);
  expect(fairShare(all, 4_000, 1_000).map(({ id }) => id)).toEqual(['ash-0', 'ash-1', 'ash-100', 'ash-101']);
  const kept = pruneEndings(all, {
    linesSince: 0,
    isGone: () => false,
    isListed: ({ id }) => id === 'ash-2',
  });
  expect(kept).toEqual([...all.slice(0, 3), ...all.slice(-30)]);
});

test('a failure reaches a host that was away, also after a restart, and outlives both hosts', async () => {
  const { start, disk } = cluster();
  const first = await start('ash');
  first.endings.note(CRASH);
  first.endings.note({
    ...CRASH,
    kind: 'failed-run',
    job: JOB,
    dyno: 'run' as DynoId,
    lines: ['\u001B[31mred'],
  });
  await first.endings[Symbol.asyncDispose]();
  await first.kill();
  writeFileSync(disk.at('ash/damaged.json'), '{');
  let holder = await start('ash');
  for (const name of ['birch', 'cedar']) {
    const next = await start(name);
    await expect.poll(next.stored, SOON).toContain('KeyError');
    expect(await next.endings.failures(null)).toMatchObject([{ count: 1, lines: ['KeyError'] }]);
    await holder.kill();
    holder = next;
  }
  expect(await holder.endings.runLines(SHOP, JOB)).toEqual(new Map([['run', ['red']]]));
  expect(await holder.endings.failures('blog' as AppId)).toEqual([]);
});

test('a copy is on disk before its answer, and the repeats of a loop wait', async () => {
  const { start, disk } = cluster();
  const { parts } = await start('birch');
  const store = await EndingStore.open(parts);
  const copies = noted([{}]).map((each) => ({ ...each, id: '00000000-0000-4000-8000-000000000000' }));
  expect(await disk.steps(() => store.answer({ copies }, 'ash' as PeerId))).toContain('replace birch/*.json');
  const loop = async () => {
    for (let turn = 0; turn < 100; turn += 1) {
      store.note(CRASH);
      await parts.chores.settled();
    }
  };
  expect(await disk.steps(loop)).toHaveLength(3);
  expect((await store.failures(SHOP))[0]?.count).toBe(100);
});

test("lines end with a shortened log, and rows end with their app's trash", async () => {
  const { start, world, announce } = cluster();
  const { endings, stored } = await start('ash');
  expect(lastLinesSince({}, 900 * HOUR)).toBe(0);
  endings.note(CRASH);
  endings.note(CRASH);
  await expect.poll(stored, SOON).toContain('KeyError');
  world.linesSince = lastLinesSince({ logHours: 1 }, Date.now() + 2 * HOUR);
  announce();
  expect(await endings.failures(SHOP)).toMatchObject([{ count: 2, lines: [], first: { lines: [] } }]);
  await expect.poll(stored, SOON).not.toContain('KeyError');
  world.apps.set(SHOP, { destroyed: true, fate: { tag: 'purged' } });
  announce();
  await expect.poll(stored, SOON).toBe('');
});

test('a crash from a clock that was far ahead is not recent', () => {
  const failures = foldFailures(noted([{ now: 9_000 * HOUR }, { now: HOUR }]));
  expect(recentCrashes({ members: new Map() } as never, failures, 0, () => true)).toMatchObject([
    { id: 'ash-1' },
  ]);
});
