/* Other tests give each part its guards as arguments. These check the guards that an agent's start gives them. */
import { existsSync, writeFileSync } from 'node:fs';
import { expect, onTestFinished, test, vi } from 'vitest';
import { openDynoServices } from '../../agent/boot/dyno-services.ts';
import { startLoop } from '../../agent/boot/start-loop.ts';
import { Changes } from '../../agent/lib/waiting/changes.ts';
import { tellCounts } from '../../agent/data/live-copies/feed-counts.ts';
import { now } from '../../agent/peer/clock.ts';
import { LeaseFiles } from '../../agent/peer/lease-files.ts';
import type { DynoId } from '../../src/ids.ts';
import { firstRoles } from '../../src/ledger/volumes/roles.ts';
import { inSync, withFollower } from '../../src/data/roles/changes.ts';
import type { PeerState } from '../../src/peer/state.ts';
import { uptimeOf } from '../../src/step.ts';
import { WatchedDisk } from '../helpers/watched-disk.ts';
import { Bench } from '../peer/builders.ts';
import { wantedSlot } from '../dynos/placement/builders.ts';
import {
  A,
  AT_A,
  AT_B,
  AUTO,
  C,
  REF,
  twoMeshes,
  VOLUME,
  volumeLedger,
  volumeStage,
} from '../data/volumes/volume-stage.ts';

const FOLDER = `volumes/${VOLUME}.${AT_A.copy}`;

async function openServices() {
  const disk = new WatchedDisk({ 'store/': '', [`${FOLDER}/file`]: '' });
  const [{ ledger, parts }, opened, end] = [volumeStage(), new AsyncDisposableStack(), new AbortController()];
  onTestFinished(() => opened.disposeAsync());
  const pledges = new Map<string, object>();
  const lives = new Map<string, object>();
  const [mesh, other] = twoMeshes();
  const world = { write: async () => {} };
  const loop = {
    state: { self: A, fold: ledger, pledges, dynos: lives, own: {} },
    changes: new Changes(),
    perform: () => {},
    get drained() {
      return world.write();
    },
  };
  const tasks = new Map<string, () => Promise<void>>();
  const services = await openDynoServices(opened, {
    ...parts,
    hostDocker: { noteRoom: () => {} },
    loop,
    view: () => ledger.view,
    config: { name: 'ash' },
    dir: { path: disk.dir, store: disk.at('store'), leases: disk.at('leases') },
    store: { getRecord: async () => null },
    mesh,
    runtime: { onEvent: () => {} },
    hostFolders: {},
    router: {},
    tasks: { run: (name: string, task: () => Promise<void>) => tasks.set(name, task) },
    closing: end.signal,
  } as never);
  // No loop runs here, so commands go straight to the ledger.
  Object.assign(services.localPeer, {
    command: parts.localPeer.command.bind(null),
    when: async (isMet: () => boolean) => isMet(),
  });
  /** Returns whether the volume's folder has stayed. */
  const destroy = async () => {
    ledger.run({ type: 'volume.destroy', ...REF });
    services.volumes.start();
    await parts.chores.settled();
    return existsSync(disk.at(FOLDER));
  };
  return { ...services, disk, end, world, ledger, pledges, lives, other, destroy };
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
  const { ledger, pledges, volumeAccess } = await openServices();
  ledger.run({ type: 'volume.mirror', ...REF, wish: AUTO });
  const roles = { ...inSync(withFollower(firstRoles(AT_A), AT_B), C), waitMs: 30_000 };
  const hasLease = (until: number, copy = AT_A.copy) => {
    pledges.set(VOLUME, { base: 'created', roles, until });
    return volumeAccess.hasLease(VOLUME, copy);
  };
  expect(hasLease(Infinity)).toBe(true);
  expect([hasLease(-Infinity), hasLease(uptimeOf(now()) - 1_000), hasLease(Infinity, AT_B.copy)]).toEqual([
    false,
    false,
    false,
  ]);
});

const USER = { slot: { volumes: [REF] } };

test.for<[string, (host: Awaited<ReturnType<typeof openServices>>) => unknown]>([
  ['is about to start', ({ lives }) => lives.set('web', USER)],
  ['has not been removed', ({ dynos }) => vi.spyOn(dynos, 'isMounted').mockReturnValue(true)],
  [
    'is a one-off that is ending',
    ({ oneOffs }) =>
      vi
        .spyOn(oneOffs.volumeUsers, 'find')
        .mockImplementation((_, kind) => (kind === 'mounted' ? ({} as never) : null)),
  ],
])('a volume is not packed while a dyno with it %s', async ([, use]) => {
  const host = await openServices();
  use(host);
  await expect(host.volumes.backup(REF)).rejects.toThrow('its dynos did not stop');
});

test("a host that is not a volume's writer may not feed its live copy", async () => {
  const { mirrors, other, end } = await openServices();
  mirrors.serve();
  const count = { volume: VOLUME, source: AT_A.copy, count: 1, lineage: [] };
  await expect(tellCounts(other, A, [count], end.signal)).rejects.toThrow('does not expect');
});

test.for([
  ['the lease that its guard knows', 1e12],
  ['no lease without a lease file', 0],
] as const)('an adopted dyno has %s', async ([, until]) => {
  const [disk, dyno] = [new WatchedDisk(), 'web' as DynoId];
  if (until > 0) new LeaseFiles(disk.dir, null).extend(dyno, until);
  const slot = { ...wantedSlot('web.1'), volumes: [{ volume: VOLUME, ...AT_A, isLeased: true }] };
  const labels = { kind: 'formation', life: JSON.stringify({ slot, claimedAt: 0, crashes: 0 }) };
  const start = vi.fn((_first: { state: PeerState }) => {
    throw new Error('Started');
  });
  const ledger = volumeLedger();
  ledger.run({ type: 'volume.mirror', ...REF, wish: AUTO });
  const roles = { ...inSync(withFollower(firstRoles(AT_A), AT_B), C), waitMs: 30_000 };
  ledger.run({ type: 'volume.mirror-roles', ...REF, base: 'created', roles });
  const { state } = new Bench(0, { ops: ledger.ops });
  const agent = {
    loop: { state, start },
    view: () => state.fold.view,
    dir: { leases: disk.dir },
    runtime: { list: () => [{ dyno, labels, address: null, exited: null }] },
    store: { append() {} },
    router: { webPorts: { listening: [] }, stopOrders: { all: [] } },
    dynos: { know() {}, screenServers() {} },
    chores: { keep() {} },
    tails: { adopt() {} },
    dynoTrash: { expect() {}, noteListed() {} },
    releaseRunner: { adopt() {} },
    oneOffs: { adopt() {} },
    floating: { adopt() {} },
    unproven: { keepOnly() {}, has: () => false },
    hostDocker: { fact() {} },
    own: { reach() {} },
    blobs: { list: () => [] },
  };
  await expect(startLoop(new AsyncDisposableStack(), agent as never)).rejects.toThrow('Started');
  expect(start.mock.lastCall?.[0].state.guards.get(dyno)?.until).toBe(until);
});
