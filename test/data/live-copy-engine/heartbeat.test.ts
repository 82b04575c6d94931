import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { Worker } from 'node:worker_threads';
import { existsSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { timesMappings } from '../../../agent/data/live-copy-engine/files/compare-node.ts';
import { readMapped } from '../../../agent/dynos/runtimes/freezing/mapped-files.ts';
import { Mirror } from '../../../agent/data/live-copy-engine/mirror.ts';
import type { VolumeId } from '../../../src/ids.ts';
import { tempDir } from '../../helpers/temp-dir.ts';
import { Hosts, signal, treeOf } from './hosts.ts';

/** Ticks follow virtual time, so load cannot add a message. */
async function idleCopies(count: number) {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'setInterval', 'clearInterval'] });
  const hosts = await new Hosts((await tempDir()).path).restart('a', 'b');
  onTestFinished(async () => {
    vi.useRealTimers();
    await hosts.close();
  });
  const volumes = Array.from({ length: count }, (_, at) => `v${at}` as VolumeId);
  const feeds = volumes.map((volume) => hosts.feed('a', [volume]));
  for (const feed of feeds) await feed.round({ signal, isStopped: true });
  const tags: string[] = [];
  hosts.onWrite = (data) => {
    tags.push(...(/"tag":"(\w+)"/.exec(data.toString())?.slice(1) ?? []));
    return true;
  };
  /** Returns the volumes that needed a whole round. */
  const beat = async (refusal?: Error) => {
    const whole: VolumeId[] = [];
    const rounds = feeds.map((feed, at) =>
      feed.round({
        signal,
        async unlessIdle() {
          whole.push(volumes[at]!);
          if (refusal) throw refusal;
        },
      }),
    );
    await Promise.allSettled(rounds);
    return whole.sort();
  };
  await beat();
  return { hosts, volumes, tags, beat };
}

test.for([1, 8])('%i idle live copies send four messages in three seconds', async (count) => {
  const { tags, beat } = await idleCopies(count);
  for (let turn = 0; turn < 10; turn += 1) {
    tags.length = 0;
    await vi.advanceTimersByTimeAsync(3_000);
    expect([await beat(), tags]).toEqual([[], ['mark', 'ok', 'beat', 'ok']]);
  }
});

test('a heartbeat dates only the copies that are unchanged, and a change waits for the guard', async () => {
  const { hosts, volumes, tags, beat } = await idleCopies(3);
  const changed = volumes[0]!;
  writeFileSync(join(hosts.folder('a', changed), 'file'), 'text');
  const clock = vi.spyOn(Date, 'now').mockReturnValue(Date.now() + 3_600_000);
  onTestFinished(() => clock.mockRestore());
  expect(await beat(new Error('rolled back'))).toEqual([changed]);
  expect(tags).not.toContain('data');
  const stale = hosts.b.held().filter(({ instant }) => instant!.ageMs >= 3_600_000);
  expect(stale.map(({ volume }) => volume)).toEqual([changed]);
  clock.mockRestore();
  vi.useRealTimers();
  expect(await beat()).toEqual([changed]);
  expect(await hosts.mirrored('b', changed)).toEqual(treeOf(hosts.folder('a', changed)));
});

test('a heartbeat does not speak for a lost folder, a dropped copy or a former writer', async () => {
  const { hosts, volumes, beat } = await idleCopies(3);
  rmSync(hosts.folder('a', volumes[1]), { recursive: true });
  await hosts.b.drop(volumes[2]!);
  const clock = vi.spyOn(Date, 'now').mockReturnValue(Date.now() + 3_600_000);
  onTestFinished(() => clock.mockRestore());
  const current = () => hosts.b.held().filter(({ instant }) => instant!.ageMs < 3_600_000);
  await beat(new Error('refused'));
  expect(current().map(({ volume }) => volume)).toEqual([volumes[0]]);
  hosts.isAdmitted = false;
  clock.mockReturnValue(Date.now() + 3_600_000);
  await beat();
  expect(current()).toEqual([]);
});

test('idle connections tick again once the heartbeats end', async () => {
  const { tags } = await idleCopies(2);
  tags.length = 0;
  await vi.advanceTimersByTimeAsync(5_000);
  expect(tags).toEqual(['tick', 'tick', 'tick', 'tick']);
});

/** The test's timeout bounds it. */
async function beatUntil(beat: () => Promise<unknown>, isDone: () => boolean) {
  do {
    await sleep(20);
    await beat();
  } while (!isDone());
}

function untilUninspected({ hosts, beat }: Awaited<ReturnType<typeof idleCopies>>) {
  let seen = -1;
  return beatUntil(beat, () => seen === (seen = hosts.mapReadings));
}

test('small idle volumes share one message to their thread, and their dynos are not inspected', async ({
  skip,
}) => {
  const copies = await idleCopies(8);
  const { hosts, beat } = copies;
  skip(!timesMappings(hosts.dir), 'This file system hides writes through mappings');
  await untilUninspected(copies);
  using posted = vi.spyOn(Worker.prototype, 'postMessage');
  let sent = '';
  hosts.onWrite = (data) => (sent += data.toString()) !== '';
  hosts.mapReadings = 0;
  expect(await beat()).toEqual([]);
  const looks = posted.mock.calls.filter(([requests]) => requests[0]?.method === 'look');
  expect([looks.length, hosts.mapReadings]).toEqual([1, 0]);
  expect(sent).toContain('{"tag":"beat"}');
});

test('the next heartbeat finds each write through a new mapping', { tags: ['python'] }, async ({ skip }) => {
  const copies = await idleCopies(1);
  const { hosts, volumes, beat } = copies;
  skip(!timesMappings(hosts.dir), 'This file system hides writes through mappings');
  vi.useRealTimers();
  const folder = hosts.folder('a', volumes[0]);
  writeFileSync(join(folder, 'table'), 'some rows');
  await sleep(20);
  await untilUninspected(copies);
  const script = `import mmap, os, sys
memory = mmap.mmap(os.open('table', os.O_RDWR), 0)
for line in sys.stdin:
  memory[7] += 1
  print(flush=True)`;
  const app = spawn('python3', ['-c', script], { cwd: folder });
  onTestFinished(() => void app.kill());
  hosts.mapped = new Set([statSync(join(folder, 'table'), { bigint: true }).ino]);
  for (let write = 0; write < 2; write += 1) {
    app.stdin.write('\n');
    await once(app.stdout, 'data');
    expect(await beat()).toEqual(volumes);
    expect(await hosts.mirrored('b', volumes[0])).toEqual(treeOf(folder));
    await untilUninspected(copies);
  }
});

test.for(['nothing', 'files/file', '.'])(
  'an idle copy closes its index, and stays whole after losing %s',
  async (lost) => {
    const { hosts, volumes, beat } = await idleCopies(1);
    vi.useRealTimers();
    const [folder, held] = [hosts.folder('a', volumes[0]), join(hosts.dir, 'b/.mirrors/held/v0')];
    writeFileSync(join(folder, 'file'), 'text');
    await beat();
    await hosts.mirrored('b', volumes[0]);
    const [realNow, time] = [performance.now.bind(performance), { aheadMs: 0 }];
    using _ = vi.spyOn(performance, 'now').mockImplementation(() => realNow() + time.aheadMs);
    const beatLater = async () => {
      time.aheadMs += 70_000;
      await beat();
    };
    await beatUntil(beatLater, () => !existsSync(join(held, 'index/index.db-wal')));
    rmSync(join(held, lost), { recursive: true, force: true });
    await beatUntil(beatLater, () => existsSync(join(held, 'files/file')));
    writeFileSync(join(folder, 'file'), 'newer');
    await beat();
    await hosts.b.take(volumes[0]!, join(hosts.dir, 'b/taken'));
    expect(treeOf(join(hosts.dir, 'b/taken'))).toEqual(treeOf(folder));
  },
);

test('a verification joins another one only if it is nearly due', async () => {
  const { hosts } = await idleCopies(1);
  const verifier = hosts.a.verifierOf('m')!;
  while (verifier.hasWork) await verifier.step();
  const joins = [11, 13].map((hours) => {
    using _ = vi.spyOn(Date, 'now').mockReturnValue(verifier.fact.verifiedAt! + hours * 3_600_000);
    verifier.joinIn();
    return verifier.hasWork;
  });
  expect(joins).toEqual([false, true]);
});

test('a write that sets no times arrives within a minute', { tags: ['python'] }, async ({ skip }) => {
  const copies = await idleCopies(1);
  const { hosts, volumes, beat } = copies;
  skip(!timesMappings(hosts.dir), 'This file system hides writes through mappings');
  vi.useRealTimers();
  const folder = hosts.folder('a', volumes[0]);
  writeFileSync(join(folder, 'table'), 'some rows');
  const script = `import ctypes, mmap, os, sys
memory = mmap.mmap(os.open('table', os.O_RDWR), 0)
protect = lambda mode: ctypes.CDLL(None).mprotect(ctypes.byref(ctypes.c_char.from_buffer(memory)), 1, mode)
for line in sys.stdin:
  protect(3)
  memory[7] += 1
  protect(int(line))
  print(flush=True)`;
  const app = spawn('python3', ['-c', script], { cwd: folder });
  onTestFinished(() => void app.kill());
  const writeAndProtect = async (mode: number) => {
    app.stdin.write(`${mode}\n`);
    await once(app.stdout, 'data');
    hosts.mapped = new Set(readMapped([app.pid!]));
  };
  await writeAndProtect(1);
  await untilUninspected(copies);
  await writeAndProtect(3);
  const realNow = performance.now.bind(performance);
  using _ = vi.spyOn(performance, 'now').mockImplementation(() => realNow() + 60_000);
  await beat();
  expect(await hosts.mirrored('b', volumes[0])).toEqual(treeOf(folder));
  await untilUninspected(copies);
});

test('the read ahead of a failover reopens an idle copy, so the takeover waits for no thread', async () => {
  const { hosts, volumes, beat } = await idleCopies(1);
  vi.useRealTimers();
  const [realNow, time] = [performance.now.bind(performance), { aheadMs: 0 }];
  using _ = vi.spyOn(performance, 'now').mockImplementation(() => realNow() + time.aheadMs);
  using ended = vi.spyOn(Worker.prototype, 'terminate');
  using rests = vi.spyOn(Mirror.prototype, 'rest');
  const beatLater = async () => {
    time.aheadMs += 70_000;
    await beat();
    // A beat during the holder's check would cause a whole round, which opens the index too.
    await rests.mock.results.at(-1)?.value;
  };
  await beatUntil(beatLater, () => ended.mock.calls.length > 0);
  await hosts.b.holdStill(volumes[0]!, async () => undefined);
  using posted = vi.spyOn(Worker.prototype, 'postMessage');
  await hosts.b.take(volumes[0]!, join(hosts.dir, 'b/taken'));
  const sent = posted.mock.calls.flatMap(([requests]) => requests);
  expect(new Set(sent.map(({ create }) => create))).toEqual(new Set([null]));
});
