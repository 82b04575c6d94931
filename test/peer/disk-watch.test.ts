import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { DiskWatch } from '../../agent/peer/disks/disk-watch.ts';
import { staysBlocked, watchAgent } from '../../agent/network/router/control/agent-watch.ts';
import type { DiskFact } from '../../src/facts.ts';
import { SOUND_DISK, stepDiskHealth, troubleOf, type DiskSight } from '../../src/lib/limits/disk-health.ts';
import type { PeerEvent } from '../../src/peer/events.ts';
import { eventually } from '../helpers/eventually.ts';
import { tempDir } from '../helpers/temp-dir.ts';
import { benches } from './builders.ts';
import { diskProblems } from '../../src/monitoring/problems/checks/hosts.ts';
import { largestUses, measureSpace } from '../../agent/peer/disks/measure-space.ts';
import { spaceTakers } from '../../agent/peer/disks/space-takers.ts';
import { emptyFold } from '../../src/ledger/fold.ts';

const WITHIN = { withinMs: 60_000 };
const DISKS = { tags: ['disks' as const], timeout: 180_000 };

/** A data directory in memory, whose volumes are on a real disk. */
async function watched() {
  const dir = await tempDir();
  const sh = (script: string) => execFileSync('sh', ['-ec', script], { cwd: dir.path, stdio: 'pipe' });
  sh(`mkdir data; mount -t tmpfs -o size=400m tmpfs data; cd data; mkdir volumes
    truncate -s 128M image; mkfs.ext4 -q -m0 image; mount -o loop image volumes`);
  const end = new AbortController();
  onTestFinished(async () => {
    end.abort();
    sh('fsfreeze -u data/volumes || true; umount -l data');
    await dir[Symbol.asyncDispose]();
  });
  const facts: DiskFact[] = [];
  const dispatch = (event: PeerEvent) => void (event.tag === 'resources' && facts.push(event.disk));
  const watch = new DiskWatch(join(dir.path, 'data'), 'ash');
  // A probe that takes two looks counts as stuck. With shorter pauses, a busy host would never see the disk recover.
  watch.watch({ dispatch, storeError: null }, end.signal, () => {}, 500);
  const probe = join(dir.path, 'data/volumes/.probe');
  await eventually(() => statSync(probe, { throwIfNoEntry: false })?.size === 1024 ** 2, WITHIN);
  return { sh, facts, watch, probe };
}

test.for(['rm -r data', 'rm -r data/store', 'mv data old; cp -a old data'])(
  'refuses the next write after `%s`',
  async (script) => {
    await using dir = await tempDir();
    const sh = (text: string) => execFileSync('sh', ['-ec', text], { cwd: dir.path });
    sh('mkdir -p data/store; touch data/store/LOCK');
    const watch = new DiskWatch(join(dir.path, 'data'), 'ash');
    expect(await watch.look()).toBeNull();
    sh(script);
    expect((await watch.look())?.message).toContain('deleted, replaced or unmounted');
  },
);

test.for([
  ['full', 'fallocate -l $(($(stat -fc "%a*%S" .) - 2000000)) ballast', 'rm ballast'],
  ['read-only', 'mount --bind -o ro . .', 'cd ..; umount -l volumes'],
  ['missing', 'cd ..; umount -l volumes', 'cd ..; mount -t tmpfs tmpfs volumes; touch volumes/.probe'],
  ['hung', 'fsfreeze -f .', 'fsfreeze -u .'],
])('reports a disk of volumes that is %s, until it works again', DISKS, async ([trouble, fault, repair]) => {
  const { sh, facts, watch } = await watched();
  sh(`cd data/volumes; ${fault}`);
  await eventually(() => facts.at(-1)?.trouble === trouble && facts.at(-1)?.isVolumesOnly === true, WITHIN);
  expect(await watch.look()).toBeNull();
  sh(`cd data/volumes; ${repair}`);
  await eventually(() => facts.at(-1)?.trouble === undefined, WITHIN);
});

test('the router notices a process that a hung disk blocks', DISKS, async () => {
  const { sh, probe } = await watched();
  sh('fsfreeze -f data/volumes');
  const child = spawn('touch', [probe]);
  const blocked = Promise.withResolvers<void>();
  const timer = watchAgent(child.pid!, blocked.resolve, 20);
  await blocked.promise;
  clearInterval(timer);
  expect([await staysBlocked(child.pid!), await staysBlocked(process.pid)]).toEqual([true, false]);
  sh('fsfreeze -u data/volumes');
  expect(await once(child, 'exit')).toEqual([0, null]);
});

test('the router notices a process that waits for a hung disk through its child', DISKS, async () => {
  const { sh, probe } = await watched();
  sh('fsfreeze -f data/volumes');
  const parent = spawn('sh', ['-c', 'touch "$0" & wait; echo; read -r _', probe]);
  try {
    await expect.poll(() => staysBlocked(parent.pid!), { timeout: 60_000 }).toBe(true);
    sh('fsfreeze -u data/volumes');
    await once(parent.stdout, 'data');
    expect(await staysBlocked(parent.pid!)).toBe(false);
  } finally {
    parent.stdin.end();
  }
});

const SIGHTS: Record<string, DiskSight> = {
  '.': { tag: 'sound' },
  b: { tag: 'busy' },
  s: { tag: 'stuck', hasCounters: true },
  e: { tag: 'refused', trouble: 'failing' },
};

test.each([
  ['slow progress', 'ssssbssssbbbbbbssss', null],
  ['no progress', 'sssss', 'hung'],
  ['single errors', 'e.e.e', null],
  ['slow errors', 'ebe', 'failing'],
  ['a short recovery', 'ee....e....', 'failing'],
  ['a lasting recovery', 'ee..b...', null],
])('judges a disk after %s', (_, sights, trouble) => {
  expect(troubleOf(Array.from(sights, (key) => SIGHTS[key]!).reduce(stepDiskHealth, SOUND_DISK))).toBe(
    trouble,
  );
});

test.each(['failing', 'hung'])('doctor names a disk that is %s', (trouble) => {
  const { fold, own } = benches(1)[0]!.state;
  const problems = diskProblems(fold.view, { ...own, disk: { freeMiB: 900, totalMiB: 900, trouble } });
  expect(problems).toMatchObject([{ id: `disk_${trouble}`, severity: 'error' }]);
});

test('names what takes the space of a disk, and leaves out other disks', DISKS, async () => {
  const { sh, probe } = await watched();
  sh(`cd data; mkdir backups volumes/.trash volumes/.kept; fallocate -l 99M backups/a
    fallocate -l 50M volumes/.trash/a; fallocate -l 20M volumes/.kept/a`);
  const host = { dir: join(probe, '../..'), view: emptyFold().view, runtime: {} };
  const passes = await Array.fromAsync(measureSpace(host, join(probe, '..'), new AbortController().signal));
  expect(passes.at(-1)?.slice(0, 2)).toMatchObject([
    { name: 'the trash', mib: 50 },
    { name: 'kept data', mib: 20 },
  ]);
});

test('gives the unexplained space to a volume that has too many files to count', () => {
  const logs = { kind: 'logs', name: 'logs', mib: 100 };
  expect(largestUses(1_000, [logs], [])[0]).toEqual({ kind: 'files', name: 'files outside Kith', mib: 900 });
  expect(largestUses(1_000, [logs], [{ kind: 'volume', name: 'photos' }])).toEqual([
    { kind: 'volume', name: 'photos together with files outside Kith', mib: 900 },
    logs,
  ]);
});

test("does not offer the running dynos' files for deletion", async () => {
  await using dir = await tempDir();
  mkdirSync(join(dir.path, 'keeper'));
  expect(await spaceTakers(dir.path, emptyFold().view)).toMatchObject([
    { kind: 'slugs', name: 'the files of running dynos' },
  ]);
});
