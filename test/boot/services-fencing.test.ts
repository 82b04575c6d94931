/* Other tests give each part its guards as arguments. These check the guards that an agent's start gives them. */
import { existsSync, writeFileSync } from 'node:fs';
import { expect, onTestFinished, test } from 'vitest';
import { openDynoServices } from '../../agent/boot/dyno-services.ts';
import { Changes } from '../../agent/lib/waiting/changes.ts';
import { now } from '../../agent/peer/clock.ts';
import { bidderOf } from '../../src/leases/volume-lease.ts';
import { uptimeOf } from '../../src/step.ts';
import { WatchedDisk } from '../helpers/watched-disk.ts';
import { A, AT_A, AT_B, REF, twoMeshes, VOLUME, volumeStage } from '../volumes/volume-stage.ts';

const FOLDER = `volumes/${VOLUME}.${AT_A.copy}`;

async function openServices() {
  const disk = new WatchedDisk({ 'store/': '', [`${FOLDER}/file`]: '' });
  const [{ ledger, parts }, opened, end] = [volumeStage(), new AsyncDisposableStack(), new AbortController()];
  onTestFinished(() => opened.disposeAsync());
  const leases = new Map<string, { until: number | null }>();
  const world = { write: async () => {} };
  const loop = {
    state: { self: A, fold: ledger, leases },
    changes: new Changes(),
    perform: () => {},
    get drained() {
      return world.write();
    },
  };
  const tasks = new Map<string, () => Promise<void>>();
  const services = await openDynoServices(opened, {
    ...parts,
    loop,
    view: () => ledger.view,
    config: { name: 'ash' },
    dir: { path: disk.dir, store: disk.at('store'), leases: disk.at('leases') },
    store: { getRecord: async () => null },
    mesh: twoMeshes()[0],
    runtime: { onEvent: () => {} },
    hostFolders: {},
    tasks: { run: (name: string, task: () => Promise<void>) => tasks.set(name, task) },
    closing: end.signal,
  } as never);
  /** Returns whether the volume's folder has stayed. */
  const destroy = async () => {
    ledger.run({ type: 'volume.destroy', ...REF });
    services.volumes.keeper.look();
    await tasks.get('reconcile volumes')!();
    return existsSync(disk.at(FOLDER));
  };
  return { ...services, disk, end, world, leases, destroy };
}

test("a destroyed volume's folder goes only after the ledger's sync", async () => {
  const { disk, world, destroy } = await openServices();
  world.write = () => disk.syncElsewhere('ledger');
  expect((await disk.steps(destroy))[0]).toBe('sync ledger');
  expect(existsSync(disk.at(FOLDER))).toBe(false);
});

test('the folder stays if the agent closes before that sync', async () => {
  const { end, world, destroy } = await openServices();
  world.write = async () => end.abort();
  expect(await destroy()).toBe(true);
});

test.for(['INCOMPLETE', 'PARTIAL'])('no folder or blob goes while the ledger is marked %s', async (note) => {
  const { disk, collector, destroy } = await openServices();
  writeFileSync(disk.at(`store/${note}`), '');
  expect(await destroy()).toBe(true);
  await expect(collector.collect()).rejects.toThrow('Nothing is deleted');
});

test('uploads count only a running lease of the same copy', async () => {
  const { leases, volumeAccess } = await openServices();
  const hasLease = (until: number | null, copy = AT_A.copy) => {
    leases.set(bidderOf({ volume: VOLUME, copy: AT_A.copy }).dyno, { until });
    return volumeAccess.hasLease(VOLUME, copy);
  };
  expect(hasLease(Infinity)).toBe(true);
  expect([hasLease(null), hasLease(uptimeOf(now()) - 1_000), hasLease(Infinity, AT_B.copy)]).toEqual([
    false,
    false,
    false,
  ]);
});
