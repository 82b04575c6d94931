import { expect, test } from 'vitest';
import type { DynoFact, OneOffFact } from '../../src/facts.ts';
import type { AppId, DynoId, ProcessType, ReleaseId } from '../../src/ids.ts';
import { slotKey } from '../../src/ids.ts';
import { at, startApi } from './harness.ts';
import type { Harness } from './harness.ts';
import { letIn } from './callers.ts';
import { FORMAT } from '../../src/ledger/format.ts';

function webDyno(api: Harness, app: AppId, index: number, fields: Partial<DynoFact> = {}): DynoFact {
  const type = 'web' as ProcessType;
  return {
    slot: slotKey(app, type, index),
    dyno: `dyno-${index}` as DynoId,
    app,
    type,
    index,
    release: api.localPeer.view().apps.get(app)?.current as ReleaseId,
    generation: 'g',
    claimedAt: { ms: 0, n: 0 },
    phase: 'up',
    since: 1_000,
    size: 'Basic',
    command: 'node web.js',
    port: 5_000,
    crashes: 0,
    ...fields,
  };
}

function oneOff(api: Harness, app: AppId): OneOffFact {
  return {
    dyno: 'dyno-run' as DynoId,
    app,
    name: 'run.7',
    release: api.localPeer.view().apps.get(app)?.current as ReleaseId,
    command: 'bash',
    size: 'Basic',
    phase: 'up',
    since: 1_000,
  };
}

test('applies absolute, relative and size changes to the formation in one request', async () => {
  await using api = await startApi();
  await api.deployedApp('blog');
  expect((await api.call('GET', '/apps/blog/formation')).body).toMatchObject([
    { type: 'web', quantity: 1, command: 'node web.js' },
    { type: 'worker', quantity: 0, command: 'node worker.js' },
  ]);
  const updates = [
    { type: 'web', quantity: '+2' },
    { type: 'worker', quantity: '1', size: 'standard-2x' },
  ];
  const scaled = await api.call('PATCH', '/apps/blog/formation', { updates });
  expect(scaled.body).toMatchObject([
    { type: 'web', quantity: 3 },
    { type: 'worker', quantity: 1, size: 'Standard-2X' },
  ]);
  const one = await api.call('PATCH', '/apps/blog/formation/web', { quantity: 2 });
  expect(one.body).toMatchObject({ type: 'web', quantity: 2 });
  expect((await api.call('GET', '/apps/blog/formation/web')).body).toEqual(one.body);
  expect((await api.call('PATCH', '/apps/blog/formation/clock', { quantity: 2 })).body).toMatchObject({
    id: 'not_found',
    resource: 'process_type',
  });
});

test('lists all dynos with their peer, sorted by type and number', async () => {
  await using api = await startApi();
  const app = await api.deployedApp('blog');
  api.localPeer.announce({
    dynos: [webDyno(api, app, 10), webDyno(api, app, 2, { phase: 'fetching' })],
    oneOffs: [oneOff(api, app)],
  });
  const { body } = await api.call('GET', '/apps/blog/dynos');
  expect(body).toMatchObject([
    { name: 'run.7', type: 'run', state: 'up', attach_url: null },
    { name: 'web.2', state: 'starting', release: { version: 3 } },
    { name: 'web.10', state: 'up', size: 'Basic', peer: { id: api.localPeer.self } },
  ]);
  expect((await api.call('GET', '/apps/blog/dynos/web.10')).body).toMatchObject({ id: 'dyno-10' });
  expect((await api.call('GET', '/apps/blog/dynos/dyno-10')).body).toMatchObject({ name: 'web.10' });
  expect((await api.call('GET', '/apps/blog/dynos/web.99')).body).toMatchObject({ resource: 'dyno' });
});

test('restarts an app, a process type or a dyno', async () => {
  await using api = await startApi();
  const app = await api.deployedApp('blog');
  api.localPeer.announce({ dynos: [webDyno(api, app, 1)], oneOffs: [oneOff(api, app)] });
  await api.call('PATCH', '/apps/blog/formation/worker', { quantity: 1 });
  const scopes = () => [...(api.localPeer.view().apps.get(app)?.restarts.keys() ?? [])].sort();
  for (const path of ['/dynos', '/formations/web', '/dynos/web.1', '/dynos/dyno-1', '/dynos/worker']) {
    expect([path, (await api.call('DELETE', `/apps/blog${path}`)).status]).toEqual([path, 202]);
  }
  expect(scopes()).toEqual(['', 'web', 'web.1', 'worker']);
  expect((await api.call('DELETE', '/apps/blog/dynos/run.7')).status).toBe(202);
  expect(api.localPeer.stopped).toEqual(['run.7']);
  expect((await api.call('DELETE', '/apps/blog/dynos/web.9')).status).toBe(404);
  expect((await api.call('DELETE', '/apps/blog/formations/clock')).body).toMatchObject({
    resource: 'process_type',
  });
});

test('stops dynos by name and by type', async () => {
  await using api = await startApi();
  const app = await api.deployedApp('blog');
  api.localPeer.announce({
    dynos: [webDyno(api, app, 1), webDyno(api, app, 2)],
    oneOffs: [oneOff(api, app)],
  });
  expect((await api.call('POST', '/apps/blog/dynos/run.7/actions/stop')).status).toBe(202);
  expect((await api.call('POST', '/apps/blog/formations/web/actions/stop')).status).toBe(202);
  expect(api.localPeer.stopped).toEqual(['run.7', 'web.1', 'web.2']);
  expect((await api.call('POST', '/apps/blog/dynos/run.8/actions/stop')).status).toBe(404);
});

test('a retried request starts one detached one-off dyno', async () => {
  await using api = await startApi();
  await api.deployedApp('blog');
  const body = {
    command: 'rake db:migrate',
    env: { TERM: 'xterm', N: 5 },
    size: 'standard-1x',
    attach: false,
  };
  const headers = { 'request-id': 'one-request-sent-twice' };
  const [first, second] = await Promise.all([
    api.call('POST', '/apps/blog/dynos', body, headers),
    api.call('POST', '/apps/blog/dynos', body, headers),
  ]);
  expect(first.status).toBe(201);
  expect(first.body).toMatchObject({ name: 'run.1', type: 'run', state: 'starting', attach_url: null });
  expect(second.body).toEqual(first.body);
  expect(api.localPeer.oneOffs).toHaveLength(1);
  expect(api.localPeer.oneOffs[0]?.request).toMatchObject({
    command: 'rake db:migrate',
    env: { TERM: 'xterm', N: '5' },
    size: 'Standard-1X',
    attach: null,
  });
});

test("an attached one-off dyno gets the client's terminal size", async () => {
  await using api = await startApi();
  await api.deployedApp('blog');
  const attach = async (more: object) => {
    const { body } = await api.call('POST', '/apps/blog/dynos', { command: 'bash', attach: true, ...more });
    expect(at(body, 'attach_url')).toMatch(
      new RegExp(`^rendezvous://127\\.0\\.0\\.1:${api.port}/0[\\w-]{43}$`),
    );
    return api.localPeer.oneOffs.at(-1)?.request.attach;
  };
  expect(await attach({ env: { COLUMNS: '132', LINES: 50, TERM: 'vt100' } })).toEqual({
    tty: { columns: 132, rows: 50, term: 'vt100' },
  });
  expect(await attach({ env: { COLUMNS: 'wide' } })).toEqual({
    tty: { columns: 80, rows: 24, term: 'xterm' },
  });
  expect(await attach({ force_no_tty: true })).toEqual({ tty: null });
});

test('dynos that no peer can run are shown with the reason', async () => {
  await using api = await startApi();
  const app = await api.deployedApp('blog');
  api.localPeer.unplacedSlots.push({
    slot: slotKey(app, 'web' as ProcessType, 1),
    tag: 'no-host',
    peers: [],
    reason: 'no room',
  });
  const unplaced = await api.call('GET', '/kith/apps/blog/unplaced');
  expect(unplaced.body).toEqual([{ dyno: 'web.1', reason: 'no room' }]);
  expect((await api.call('GET', '/kith/apps/blog/verify')).body).toMatchObject({ problems: [] });
});

test('lists dyno sizes, rejects an unknown size by name, and returns the usage that peers report', async () => {
  await using api = await startApi();
  const app = await api.deployedApp('blog');
  const sizes = await api.call('GET', '/dyno-sizes');
  expect(sizes.body).toContainEqual(expect.objectContaining({ name: 'Standard-2X', memory: 1 }));
  const updates = [{ type: 'web', quantity: 3, size: 'Huge' }];
  const refused = await api.call('PATCH', '/apps/blog/formation', { updates });
  expect(refused.status).toBe(422);
  expect(JSON.stringify(refused.body)).toContain('Unknown dyno size \\"Huge\\". Available sizes: Eco, Basic');
  api.localPeer.usages.push({
    dyno: 'dyno-1' as DynoId,
    stats: { rssMiB: 40.123, swapMiB: 2, cacheMiB: 9, cpuSeconds: 1, processes: 3 },
    load: [0.126, 0.05, 0],
    quotaMiB: 512,
  });
  expect(app).toBeDefined();
  expect((await api.call('GET', '/kith/apps/blog/usage')).body).toEqual([
    {
      dyno: 'dyno-1',
      memory_mib: 42.12,
      memory_quota_mib: 512,
      load_avg_1m: 0.13,
      load_avg_5m: 0.05,
      load_avg_15m: 0,
      processes: 3,
    },
  ]);
});

test('lists, enables and disables app features, and rejects unknown ones', async () => {
  await using api = await startApi();
  await api.deployedApp('blog');
  expect((await api.call('GET', '/apps/blog/features')).body).toMatchObject([
    { name: 'http-session-affinity', enabled: false },
    { name: 'log-runtime-metrics', enabled: false },
    { name: 'one-architecture', enabled: false },
  ]);
  const path = '/apps/blog/features/log-runtime-metrics';
  expect((await api.call('PATCH', path, { enabled: true })).body).toMatchObject({ enabled: true });
  expect((await api.call('GET', path)).body).toMatchObject({ enabled: true });
  expect((await api.call('PATCH', path, { enabled: false })).body).toMatchObject({ enabled: false });
  expect((await api.call('PATCH', '/apps/blog/features/telepathy', { enabled: true })).status).toBe(404);
});

test('removing a disk stops the dynos that had it, if a user regains rights', async () => {
  await using api = await startApi();
  const app = await api.deployedApp('blog');
  api.localPeer.announce({ format: FORMAT, dynos: [webDyno(api, app, 1)] });
  const stoppedBy = async (type: string) => {
    const path = `/kith/apps/blog/formation/${type}/pin`;
    await api.call('PUT', path, { peer: '~', devices: ['/dev/sda'] });
    await api.call('DELETE', path);
    return api.localPeer.stopped;
  };
  expect(await stoppedBy('web')).toEqual([]);
  letIn(api, app, 'bob@example.com', ['operate']);
  expect(await stoppedBy('worker')).toEqual([]);
  expect(await stoppedBy('web')).toEqual(['web.1']);
});
