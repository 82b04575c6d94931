import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import type { VolumeId } from '../../src/ids.ts';
import { tempDir } from '../helpers/temp-dir.ts';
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
