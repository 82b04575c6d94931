import { expect, test } from 'vitest';
import { mustFindApp } from '../../src/api/app.ts';
import { isCopyForAdmins } from '../../src/api/data/copy-access.ts';
import type { DataCopy } from '../../src/ledger/backups/copy-types.ts';
import { mustFindVolume } from '../../src/api/data/volume.ts';
import type { OpId, PeerId, VolumeId } from '../../src/ids.ts';
import { FORMAT } from '../../src/ledger/format.ts';
import type { Volume } from '../../src/ledger/volumes/volume-types.ts';
import { whyUnwritable } from '../../src/data/volumes/why-unwritable.ts';
import { as, letIn, tokenFor } from './callers.ts';
import { type Harness, startApi } from './harness.ts';

const BOB = 'bob@example.com';
const volume = '00000000-0000-4000-8000-000000000001' as VolumeId;
const copy = '00000000000000c1';
const LIVE = `/kith/file-sources/volume.${volume}`;
const TRASHED = `/kith/file-sources/trash.peer.1700000000000-${volume}.${copy}`;
const into = (app: string) => ({ path: null, into: { app, name: 'data' } });

async function setUp(api: Harness) {
  const { localPeer } = api;
  localPeer.announce({ runtime: 'docker', format: FORMAT });
  const app = await api.deployedApp();
  const context = { user: 'kith', request: null };
  localPeer.write(
    { type: 'volume.create', app, volume, name: 'data', place: { peer: localPeer.self, copy } },
    context,
  );
  localPeer.write({ type: 'volume.ready', app, volume, by: localPeer.self, copy }, context);
  return { app, bob: as(api, tokenFor(api, BOB, { role: 'member' })) };
}

test('every route needs the rights of a shell, and an admin if the app equals root', async () => {
  await using api = await startApi();
  const { app, bob } = await setUp(api);
  letIn(api, await api.deployedApp('bobs'), BOB, ['operate']);
  async function expectRefusals(): Promise<void> {
    for (const source of [LIVE, TRASHED])
      for (const end of ['', '/entries', '/text', '/content'])
        expect((await bob('GET', `${source}${end}?path=a`)).status).toBe(403);
    expect((await bob('DELETE', `${LIVE}/content?path=a`)).status).toBe(403);
    expect((await bob('POST', `${LIVE}/rename?path=a&to=b`)).status).toBe(403);
    expect((await bob('POST', `${TRASHED}/undelete?path=a`)).status).toBe(403);
    expect((await bob('GET', '/kith/file-search?name=a&app=blog')).status).toBe(403);
    expect((await bob('PUT', `${LIVE}/content?path=a`, {})).status).toBe(403);
    expect((await bob('POST', `${TRASHED}/restore`, into('bobs'))).status).toBe(403);
    expect((await bob('GET', '/kith/file-sources')).body).toMatchObject({ sources: [] });
  }
  await expectRefusals();
  letIn(api, app, BOB, ['operate']);
  expect((await bob('GET', '/kith/file-sources')).body).toMatchObject({ sources: [{ volume: 'data' }] });
  await api.deployedApp('other');
  expect((await bob('POST', `${TRASHED}/restore`, into('other'))).status).toBe(403);
  await api.call('PATCH', '/kith/apps/blog/containers/web', { privileges: [{ kind: 'privileged' }] });
  await expectRefusals();
});

test('the trash names a destroyed volume, and is for admins once its app is destroyed', async () => {
  await using api = await startApi();
  const { app, bob } = await setUp(api);
  letIn(api, app, BOB, ['operate']);
  await api.call('DELETE', '/kith/apps/blog/volumes/data');
  expect((await bob('GET', TRASHED)).body).toMatchObject({ kind: 'trash', volume: 'data' });
  await api.call('DELETE', '/apps/blog');
  expect((await bob('GET', TRASHED)).status).toBe(403);
  expect((await api.call('GET', TRASHED)).body).toMatchObject({ app: { name: 'blog', destroyed: true } });
});

test('rejects paths that lead out, writes to the trash, and a restore without a path', async () => {
  await using api = await startApi();
  await setUp(api);
  expect((await api.call('GET', `${LIVE}/entries?path=a%2F%2E%2E`)).status).toBe(422);
  expect((await api.call('GET', `${TRASHED}%2F../entries`)).status).toBe(404);
  for (const path of [`${LIVE}/content?path=.`, `${LIVE}/content`, `${TRASHED}/content?path=a`])
    expect((await api.call('DELETE', path)).status).toBe(422);
  for (const path of [
    `${LIVE}/rename?path=a&to=../b`,
    `${TRASHED}/rename?path=a&to=b`,
    `${TRASHED}/undelete?path=a`,
  ])
    expect((await api.call('POST', path)).status).toBe(422);
  expect((await api.call('PUT', `${TRASHED}/content?path=a`, {})).status).toBe(422);
  expect((await api.call('POST', `${TRASHED}/restore`, { ...into('blog'), path: undefined })).status).toBe(
    422,
  );
});

test('only the present writer may write, without a hold and with any lease that it needs', async () => {
  await using api = await startApi();
  await setUp(api);
  const { self } = api.localPeer;
  const app = mustFindApp(api.localPeer.view(), 'blog');
  const mayWrite = (change: Partial<Volume>, hasLease = false): boolean =>
    whyUnwritable(
      { app, volume: { ...mustFindVolume(app, volume), ...change } },
      { self, copy, hasLease },
    ) === null;
  const mirror = { isOn: true, failover: 'auto', peer: null, base: 'created', by: '' as OpId } as const;
  expect([mayWrite({}), mayWrite({ mirror }, true)]).toEqual([true, true]);
  const refused: Partial<Volume>[] = [
    { mirror },
    { hold: 'move' },
    { ready: false },
    { place: { peer: self, copy: 'other' } },
    { place: { peer: 'other' as PeerId, copy } },
  ];
  expect(refused.filter((change) => mayWrite(change))).toEqual([]);
});

test("of all scheduled backups, an operator may use only the policy's backups of a volume", async () => {
  await using api = await startApi();
  await setUp(api);
  const app = mustFindApp(api.localPeer.view(), 'blog');
  const isClosed = (type: string, schedule: object, destroyed = false): boolean =>
    isCopyForAdmins({ kind: 'scheduled', subject: { type }, stored: { schedule } } as unknown as DataCopy, {
      ...app,
      destroyed,
    });
  const inherited = { isInherited: true };
  expect(isClosed('volume', inherited)).toBe(false);
  expect([
    isClosed('volume', {}),
    isClosed('cluster', inherited),
    isClosed('volume', inherited, true),
  ]).not.toContain(false);
});
