import { ENGINES } from '../../../src/lib/databases/engines.ts';
import { execFileSync } from 'node:child_process';
import { expect, test } from 'vitest';
import type { BackupParts } from '../../../agent/data/backups/parts.ts';
import { mustLeaveRoom } from '../../../agent/data/backups/target-room.ts';
import type { BackupSchedule } from '../../../src/ledger/backups/backup-types.ts';
import { chooseHost, hostNear } from '../../../src/data/databases/setup/choose-host.ts';
import { hostForVolume } from '../../../src/deploys/images/image-hosts.ts';
import { copyRoomMiB, reserveMiB } from '../../../src/lib/limits/disk-reserve.ts';
import {
  backupReader,
  drainTarget,
  hasRoomFor,
  mirrorHosts,
  needsSize,
} from '../../../src/data/live-copies/mirror-hosts.ts';
import type { MirrorFact } from '../../../src/lib/reports/mirror.ts';
import { Scene } from './scene.ts';
import { mayFeedUseReserve, planFeeds } from '../../../src/data/live-copies/plan-feeds.ts';
import { roomAtSite } from '../../../src/data/backup-sites/quota.ts';
import { MIGRATE, turnOffRule } from '../../ledger/builders.ts';

const KIND = ENGINES.redis;
const GIB = 1024 ** 3;
/** Its reserve is 2,000 MiB. */
const disk = (freeMiB: number) => ({ freeMiB, totalMiB: 20_000 });

/** Host 1 has a current copy. */
function copied() {
  const scene = new Scene(3).settle();
  const report = (host: number, freeMiB: number, fact?: Partial<MirrorFact>) => {
    const mirrors = fact ? { [scene.volume().id]: { copy: 'b'.repeat(16), ...fact } } : {};
    scene.facts[host] = { disk: disk(freeMiB), mirrors };
  };
  report(1, 9_000, { ageSeconds: 5 });
  const seen = () =>
    [scene.ledger.view, scene.peers, { app: scene.ledger.app(), volume: scene.volume() }] as const;
  return { scene, report, seen };
}

test('the reserve is a tenth of a disk, between 1 and 5 GiB, and at most a third', () => {
  expect([300, 3_072, 8_000, 20_000, 900_000].map(reserveMiB)).toEqual([100, 1_024, 1_024, 2_000, 5_120]);
  expect(copyRoomMiB({ ...disk(0), volumesFreeMiB: 250, volumesTotalMiB: 300 })).toBe(150);
});

test('a copy that has outgrown its host goes only where all of it fits', () => {
  const { scene, report, seen } = copied();
  report(0, 1_000, { neededBytes: 4 * GIB });
  report(1, 3_000, { ageSeconds: 600, lacksRoom: true });
  report(2, 7_000);
  expect(mirrorHosts(...seen())).toEqual([]);
  report(2, 9_000);
  expect(mirrorHosts(...seen())).toEqual([scene.id(2)]);
  report(0, 1_000);
  expect(mirrorHosts(...seen())).toEqual([]);
});

test('a host without a copy needs room for the whole volume', () => {
  const { scene, report, seen } = copied();
  report(0, 1_000, { neededBytes: 8 * GIB });
  report(2, 9_000);
  const [, peers, owned] = seen();
  expect([1, 2].map((host) => hasRoomFor(peers, owned, scene.id(host)))).toEqual([true, false]);
});

test('the writer measures a volume that another host has refused, also after its copy has moved on', () => {
  const { report, seen } = copied();
  expect(needsSize(...seen())).toBe(false);
  report(2, 3_000, { lacksRoom: true });
  expect(needsSize(...seen())).toBe(true);
});

test('a backup reads the volume itself while its copy lacks room', () => {
  const { scene, report } = copied();
  expect(backupReader(scene.peers, scene.volume())).toBe(scene.id(1));
  report(1, 1_000, { ageSeconds: 5 });
  expect(backupReader(scene.peers, scene.volume())).toBe(scene.id(0));
});

test('a user may name a host that is in its reserve', () => {
  const { scene, report, seen } = copied();
  report(2, 1_000);
  scene.replicate({ peer: scene.id(2) });
  expect(mirrorHosts(...seen())).toEqual([scene.id(1), scene.id(2)]);
});

test('a drain hands a volume over only to a host with room', () => {
  const { scene, report, seen } = copied();
  expect(drainTarget(...seen())).toBe(scene.id(1));
  report(1, 1_999, { ageSeconds: 5 });
  expect(drainTarget(...seen())).toBeNull();
  report(1, 9_000, { ageSeconds: 5, lacksRoom: true });
  expect(drainTarget(...seen())).toBeNull();
});

test.each([
  ['stays on a host with room to grow', 19_000, [], 0],
  ['leaves a small disk', 4_000, [], 1],
  ["stays with the app's other volumes", 4_000, ['data'], 0],
])('a new volume %s', (_, freeMiB, volumes, host) => {
  const scene = new Scene(3, volumes);
  scene.facts[0] = { disk: disk(freeMiB) };
  expect(hostForVolume(scene.ledger.view, scene.ledger.app(), scene.peers, scene.id(0))).toBe(scene.id(host));
});

test('a new database server starts on a host with room to grow', () => {
  const scene = new Scene(2, []);
  scene.facts[0] = { disk: disk(4_000), capacity: { memoryMiB: 64_000, cpus: 2 } };
  const hosts = scene.peers.flatMap(({ facts }) => (facts === null ? [] : { facts, hasPrograms: true }));
  expect([chooseHost(KIND, hosts), hostNear(KIND, hosts, scene.id(0))]).toEqual([scene.id(1), scene.id(1)]);
});

test("PostgreSQL's follower keeps the same reserve, if its order says so", () => {
  const jobs = `${import.meta.dirname}/../../../services/postgresql/replication/jobs`;
  const kept = (totalMiB: number, word: string) => {
    const script = `source "$0"; disk_mib=${totalMiB} disk_free_mib=${totalMiB} keeps_reserve=${word}; had_room 0; echo $reserve_mib`;
    return Number(execFileSync('bash', ['-euc', script, jobs], { encoding: 'utf8' }));
  };
  const sizes = [900, 8_000, 20_000, 900_000];
  expect(sizes.map((mib) => kept(mib, 'yes'))).toEqual(sizes.map(reserveMiB));
  expect(kept(20_000, 'no')).toBe(256);
});

test("a user's schedule takes the reserve only when it is run by hand", async () => {
  const { scene, report } = copied();
  const { isInherited: _, ...own } = scene.schedules[0]!;
  const schedule: BackupSchedule = { ...own, target: { type: 'peer', peer: scene.id(2) } };
  const parts = {
    localPeer: { view: () => scene.ledger.view, peers: () => scene.peers },
    volumes: { status: () => Promise.resolve({ bytes: GIB }) },
  } as unknown as BackupParts;
  report(2, 3_000);
  await expect(mustLeaveRoom(parts, schedule, false, new AbortController().signal)).rejects.toThrow(
    'less than 2000 MiB',
  );
  expect(await mustLeaveRoom(parts, schedule, true, new AbortController().signal)).toBe(0);
  report(2, 4_000);
  expect(await mustLeaveRoom(parts, schedule, false, new AbortController().signal)).toBe(
    (2_000 - 512) * 1024 ** 2,
  );
});

test('a first backup does not blame the disk if the volume could not be measured', async () => {
  const { scene, report } = copied();
  const schedule: BackupSchedule = { ...scene.schedules[0]!, target: { type: 'peer', peer: scene.id(2) } };
  const parts = {
    localPeer: { view: () => scene.ledger.view, peers: () => scene.peers },
    volumes: { status: () => Promise.reject(new Error('not reachable')) },
  } as unknown as BackupParts;
  report(0, 3_000);
  report(2, 4_000);
  await expect(mustLeaveRoom(parts, schedule, false, new AbortController().signal)).rejects.toMatchObject({
    code: 'unavailable',
    message: expect.stringContaining('could not measure'),
  });
});

test('a copy takes the reserve only on a host that a user named', () => {
  const { scene } = copied();
  const mayUse = () =>
    planFeeds(scene.ledger.view, scene.id(0)).map((plan) => mayFeedUseReserve(scene.ledger.view, plan));
  expect(mayUse()).toEqual([false]);
  scene.replicate({ peer: scene.id(1) });
  expect(mayUse()).toEqual([true]);
  scene.replicate({ peer: scene.id(2) });
  expect(mayUse()).toEqual([false]);
});

test.each([
  [[], false],
  [[1], true],
])('the migration names the holder if the hosts in their reserve are %j', (hosts, isNamed) => {
  const { scene } = copied();
  const mayUse = () =>
    planFeeds(scene.ledger.view, scene.id(0)).map((plan) => mayFeedUseReserve(scene.ledger.view, plan));
  turnOffRule(scene.ledger, 'keep-reserve');
  expect(mayUse()).toEqual([true]);
  scene.ledger.run({ ...MIGRATE, inReserve: hosts.map((host) => scene.id(host)) });
  scene.settle();
  expect(mayUse()).toEqual([isNamed]);
});

test('a backup site takes the reserve only for upkeep', () => {
  const room = (freeGiB: number) =>
    roomAtSite(0, null, { totalBytes: 20 * GIB, freeBytes: freeGiB * GIB }, true);
  expect(room(3).roomBytes).toBe(GIB);
  expect(room(1)).toMatchObject({ roomBytes: 0, upkeepBytes: GIB / 2 });
});
