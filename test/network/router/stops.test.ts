import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { accepts } from '../../../agent/lib/processes/accepts.ts';
import { listProcesses } from '../../../agent/lib/processes/process-tree.ts';
import { readOrders, removeOrder } from '../../../agent/network/router/stops/order-files.ts';
import { askOldRouter, askPulse } from '../../../agent/network/router/stops/ask-old-router.ts';
import type { VolumeId } from '../../../src/ids.ts';
import type { StopScope } from '../../../src/network/routing/stop-request.ts';
import type { RouteTable } from '../../../src/network/routing/table.ts';
import { APP, routeApp, startRouter, tableOf, type TestRouter } from './helpers/test-router.ts';
import { findDynos } from '../../../agent/network/router/stops/find-dynos.ts';

const PHOTOS = { volume: 'photos' as VolumeId, copy: 'a1' };
const NOTES = { volume: 'notes' as VolumeId, copy: 'b2' };
const SOON = { timeout: 30_000 };

let old: TestRouter;
let taker: TestRouter;

beforeAll(async () => {
  [old, taker] = await Promise.all([startRouter(), startRouter()]);
});
afterAll(() => Promise.all([old[Symbol.asyncDispose](), taker[Symbol.asyncDispose]()]));

function ask(scope: StopScope, peer = old.peer) {
  const places = [{ host: '127.0.0.1', port: old.handle.proxyPort }];
  return askOldRouter(taker.dir, { peer, places }, scope);
}

/** Runs one dyno on each volume, and returns a function that lists the volumes whose dynos still run. */
async function runDynos(fields: Partial<RouteTable> = {}) {
  for (const order of old.handle.stopOrders.all) await old.handle.stopOrders.end(order);
  const dynos = await Array.fromAsync([PHOTOS, NOTES], async (folder) => {
    const id = randomUUID();
    const child = spawn('sleep', ['600'], { env: { KITH_OWNER: `host/${id}` } });
    onTestFinished(() => void child.kill());
    await once(child, 'spawn');
    return { id, folder, pid: child.pid };
  });
  const residents = Object.fromEntries(dynos.map(({ id, folder }) => [id, { app: APP, folders: [folder] }]));
  await old.handle.setTable(tableOf(routeApp([]), { members: [taker.peer], residents, ...fields }));
  return () =>
    dynos.flatMap((dyno) => (listProcesses().some(({ pid }) => pid === dyno.pid) ? dyno.folder : []));
}

test('a router says what runs, and a question stops nothing', async () => {
  const running = await runDynos();
  expect(await ask([])).toMatchObject({ apps: [APP], folders: [PHOTOS, NOTES] });
  expect([running(), await readOrders(old.dir)]).toEqual([[PHOTOS, NOTES], []]);
});

test('a router does not report a dyno that has exited without its agent', async () => {
  await runDynos({ residents: { [randomUUID()]: { app: APP, folders: [PHOTOS] } } });
  expect(await ask([])).toMatchObject({ apps: [], folders: [] });
});

test('without the Engine, a container counts as running unless its volume proves otherwise', async () => {
  vi.stubEnv('DOCKER_HOST', `unix://${old.dir}/no-engine.sock`);
  onTestFinished(() => void vi.unstubAllEnvs());
  const residents = new Map(Object.entries({ worker: { folders: [] }, web: { folders: [PHOTOS] } }));
  expect(await findDynos({ residents, areContainers: true })).toMatchObject([{ dyno: 'worker' }]);
});

test("a router without the peer's key does not count as that peer's", async () => {
  expect(await ask([], taker.peer)).toBe('silent');
});

test('a router vouches for its host only to members, and only with its own key', async () => {
  const places = [{ host: '127.0.0.1', port: old.handle.proxyPort }];
  const pulse = (peer = old.peer) => askPulse(taker.dir, { peer, places });
  await runDynos();
  expect([await pulse(), await pulse(taker.peer)]).toEqual(['serving', 'silent']);
  await runDynos({ members: [] });
  expect(await pulse()).toBe('on');
});

test('a router takes no order from a host that is not a member', async () => {
  const running = await runDynos({ members: [] });
  expect([await ask('all'), running()]).toEqual(['deaf', [PHOTOS, NOTES]]);
});

test('a router confirms no stop if its agent was too old to list the dynos', async () => {
  await old.handle.setTable(tableOf(routeApp([]), { members: [taker.peer] }));
  expect(await ask([PHOTOS.volume])).toMatchObject({ hasStopped: false });
});

test("an order is stored, and only its volume's dynos have exited, before the answer", async () => {
  const running = await runDynos();
  await old.handle[Symbol.asyncDispose]();
  expect(await ask([PHOTOS.volume])).toMatchObject({ hasStopped: true, folders: [NOTES] });
  expect(running()).toEqual([NOTES]);
  const expected = [{ id: expect.any(String), by: taker.peer, volumes: [PHOTOS.volume] }];
  expect(await readOrders(old.dir)).toEqual(expected);
  await (await old.reopen()).shutdown(0);
  expect((await old.reopen()).stopOrders.all).toEqual(expected);
});

test('an order that is not on the disk still binds the next agent', async () => {
  await runDynos();
  await old.handle[Symbol.asyncDispose]();
  await ask([NOTES.volume]);
  for (const { id } of await readOrders(old.dir)) await removeOrder(old.dir, id);
  const { stopOrders } = await old.reopen();
  await expect.poll(() => stopOrders.all, SOON).toMatchObject([{ volumes: [NOTES.volume] }]);
});

test('a router without an agent stops a second writer, but only of a volume that it still runs', async () => {
  const running = await runDynos();
  const dyno = randomUUID();
  const child = spawn('sleep', ['600'], { env: { KITH_OWNER: `host/${dyno}` } });
  onTestFinished(() => void child.kill());
  const residents = {
    [dyno]: { folders: [{ ...PHOTOS, copy: 'new' }] },
    exited: { folders: [{ ...NOTES, copy: 'new' }] },
  };
  const hosts = [{ peer: old.peer, places: [{ host: '127.0.0.1', port: old.handle.proxyPort }] }];
  await taker.handle.setTable(
    tableOf(routeApp([]), { residents, rivals: { hosts, folders: [PHOTOS, NOTES] } }),
  );
  await taker.handle[Symbol.asyncDispose]();
  await expect.poll(running, SOON).toEqual([NOTES]);
  expect(await readOrders(old.dir)).toMatchObject([{ volumes: [PHOTOS.volume] }]);
  await (await taker.reopen()).setTable(tableOf(routeApp([])));
});

test('the router of a removed host stops all dynos, and refuses visitors', async () => {
  const running = await runDynos();
  expect([await ask('all'), running()]).toEqual([{ hasStopped: true, apps: [], folders: [] }, []]);
  await expect.poll(() => accepts({ host: '127.0.0.1', port: old.handle.httpPort }), SOON).toBe(false);
});
