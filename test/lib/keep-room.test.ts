import { mkdir, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { keepStandbyImages } from '../../agent/boot/keep-standby-images.ts';
import { BuildContainer } from '../../agent/deploys/stack/build-container.ts';
import { SlugStore } from '../../agent/dynos/runtimes/process/slug-store.ts';
import { measureTar } from '../../agent/lib/archives/measure-tar.ts';
import { roomToImport } from '../../agent/lib/docker/image-room.ts';
import { mustFit, withRoom } from '../../agent/lib/files/keep-room.ts';
import { Prefetches } from '../../agent/peer/prefetches.ts';
import { mustFitUpdate } from '../../src/deploys/images/update-room.ts';
import { NoRoom, type RoomNeed } from '../../src/lib/limits/no-room.ts';
import { makeSlug } from '../dynos/runtimes/slug.ts';
import { testChores } from '../helpers/chores.ts';
import { eventually } from '../helpers/eventually.ts';
import { tempDir } from '../helpers/temp-dir.ts';

const MIB = 1024 ** 2;
/** Its reserve is 1600 MiB. Only root could mount a real one. */
const disk = vi.hoisted(() => ({ totalMiB: 16_000, freeMiB: 0 }));
vi.mock('node:fs/promises', async (original) => ({
  ...(await original<object>()),
  statfs: async () => ({ blocks: disk.totalMiB, bavail: disk.freeMiB, bsize: 1024 ** 2 }),
}));

function need(mib: number, isChore: boolean): RoomNeed {
  return { action: 'unpack the stack', dir: '/docker', bytes: mib * MIB, isChore, blob: 'new' };
}

test('a chore leaves the reserve, and other work only what the ledger needs', async () => {
  disk.freeMiB = 2_000;
  await Promise.all([mustFit(need(400, true)), mustFit(need(1_872, false))]);
  await expect(mustFit(need(401, true))).rejects.toThrow(
    'Cannot unpack the stack: it needs 2001 MiB in "/docker", which has 2000 MiB free',
  );
  await expect(mustFit(need(1_873, false))).rejects.toThrow(NoRoom);
});

test('two chores do not count on the same room', async () => {
  disk.freeMiB = 2_000;
  const write = (): Promise<void> =>
    withRoom(need(300, true), async () => {
      await mustFit(need(300, false));
      disk.freeMiB -= 300;
    });
  const outcomes = await Promise.allSettled([write(), write()]);
  expect([disk.freeMiB, ...outcomes.map(({ status }) => status)]).toEqual([1_700, 'fulfilled', 'rejected']);
});

test('a stack is measured unpacked, and the containerd store also keeps it packed', async () => {
  await using dir = await tempDir();
  const size = await measureTar((await makeSlug(dir.path, { zeros: '\0'.repeat(8 * MIB) })).path);
  const roomOn = async (DriverStatus: string[][]): Promise<number> => {
    const facts = { DockerRootDir: '/docker', DriverStatus, Containerd: { Address: '/own.sock' } };
    return (await roomToImport({ info: async () => facts } as never, size)).bytes;
  };
  expect(size.packedBytes).toBeLessThan(MIB);
  expect(await roomOn([])).toBeGreaterThan(8 * MIB);
  expect(await roomOn([['driver-type', 'io.containerd.snapshotter.v1']])).toBeGreaterThan(
    (await roomOn([])) + size.packedBytes,
  );
});

test("a standby's slug and its spare copy wait for room, but a dyno's start does not", async () => {
  await using dir = await tempDir();
  await mkdir(join(dir.path, 'slugs'));
  const store = await SlugStore.open(join(dir.path, 'slugs'), null);
  const slug = await makeSlug(dir.path, { zeros: '\0'.repeat(8 * MIB) });
  disk.freeMiB = 1_612;
  await expect(store.prepare({ ...slug, isChore: true })).rejects.toThrow('it needs 1617 MiB');
  expect(await readdir(join(dir.path, 'slugs'))).toEqual([]);
  await store.prepare(slug);
  disk.freeMiB = 1;
  await store.prepare({ ...slug, isChore: true });
});

test('a prefetch that lacks room is repeated unasked, and reports its stack meanwhile', async () => {
  const closing = new AbortController();
  onTestFinished(() => closing.abort());
  const seen: boolean[] = [];
  const parts = {
    chores: testChores({ closing: closing.signal }),
    onStackRoom: (_: string, isLacking: boolean) => void seen.push(isLacking),
  };
  const prefetches = new Prefetches(parts, async () => {
    if (seen.length === 0) throw new NoRoom(need(900, true), 1_600, 0);
  });
  await expect(prefetches.run({ app: 'blog', slug: 'slug', root: 'new' } as never)).rejects.toThrow(NoRoom);
  await eventually(() => expect(seen).toEqual([true, false]));
});

test("a standby's lost image is made again only as a chore", async () => {
  const [keepEach, prepareAhead, slot] = [vi.fn(), vi.fn(), { slug: 'slug' }];
  keepStandbyImages({ chores: { keepEach } } as never, { prepareAhead });
  const [chore] = keepEach.mock.lastCall as [{ run: (slot: object) => Promise<void> }];
  await chore.run(slot);
  expect(prepareAhead).toHaveBeenCalledWith(slot);
});

test('a stack that a user has ordered is built with 4 GB free, whatever the reserve', async () => {
  const missing = () => Promise.reject(Object.assign(new Error('no such object'), { statusCode: 404 }));
  const engine = {
    info: async () => ({ DockerRootDir: '/docker', DriverStatus: [] }),
    getContainer: () => ({ inspect: missing, remove: missing }),
    getImage: () => ({ inspect: missing }),
    pull: missing,
  };
  const job = { order: 'order', suite: 'trixie', base: 'debian' };
  const build = () => new BuildContainer(engine as never, 'ash').run(job, () => {}, AbortSignal.any([]));
  disk.freeMiB = 3_820;
  await expect(build()).rejects.toThrow('cannot fetch "debian:trixie"');
  disk.freeMiB = 3_800;
  await expect(build()).rejects.toThrow(NoRoom);
});

test('an automatic update waits for the host that runs the app', () => {
  const fits = (freeMiB: number, docker: object = {}): void => {
    const facts = { name: 'ash', dynos: [{ app: 'id' }], disk: { freeMiB, totalMiB: 16_000 }, docker };
    const peers = [{ peer: 'ash', verdict: 'alive', facts }];
    mustFitUpdate({ id: 'id', name: 'wiki' } as never, { bytes: 100 * MIB }, peers as never, 'oak' as never);
  };
  fits(2_200);
  fits(1_700, { hasOwnDisk: true });
  expect(() => fits(2_199)).toThrow('Cannot update the image of "wiki": it needs 2200 MiB on "ash"');
});
