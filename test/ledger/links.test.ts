import { expect, test } from 'vitest';
import type { PipelineId, ProcessType, VolumeId } from '../../src/ids.ts';
import type { Command } from '../../src/ledger/command.ts';
import { groupsOf } from '../../src/ledger/groups/groups-of.ts';
import type { Permission } from '../../src/rights.ts';
import { attach, createAddon, settleAddon } from './addon-builders.ts';
import { appId, clusterWithApp, createApp, deploy, sync, type TestPeer } from './builders.ts';
import { linkProblems } from '../../src/monitoring/problems/checks/access.ts';

const [ADA, BOB] = ['ada@example.com', 'bob@example.com'];
const PIPELINE = appId(50) as string as PipelineId;
const VOLUME = appId(51) as string as VolumeId;
const ALL = ['group', 'share', 'attachment', 'pipeline'];

function access(n: number, user: string, permissions: readonly Permission[] | null): Command {
  return { type: 'collaborator.set', app: appId(n), user, permissions };
}

function join(n: number, name = `name-${n}`): Command {
  const services = [{ type: 'worker' as ProcessType, names: [name], ports: [] }];
  return { type: 'group.set', app: appId(n), group: { id: 'shop', name: 'shop', services } };
}

/** Bob collaborates on Ada's app 1, and links his app 2 to it in every way. */
function linked(): TestPeer {
  const [peer] = clusterWithApp(1) as [TestPeer];
  peer.run(createApp(2, 'bobs'), { user: BOB });
  peer.run(access(1, BOB, ['deploy', 'operate']));
  peer.run({ type: 'pipeline.set', pipeline: PIPELINE, name: 'site' });
  for (const n of [1, 2]) {
    peer.run(join(n));
    peer.run({ type: 'coupling.set', app: appId(n), coupling: { pipeline: PIPELINE, stage: 'staging' } });
  }
  for (const n of [1, 2]) {
    peer.run(createAddon(n, { as: `REDIS${n}` }));
    peer.run(settleAddon(n, 'provisioned'));
    peer.run(attach(peer, n, 2, `CACHE${n}`));
  }
  const place = { peer: peer.id, copy: '00000000000000c1' };
  peer.run({ type: 'volume.create', app: appId(1), volume: VOLUME, name: 'data', place });
  peer.run({ type: 'volume.ready', app: appId(1), volume: VOLUME, by: peer.id, copy: place.copy });
  const from = { owner: appId(1), volume: VOLUME, isReadOnly: false };
  peer.run({ type: 'volume.share', app: appId(2), process: 'web', path: '/srv', from });
  return peer;
}

function linksOf(peer: TestPeer, n = 2): readonly string[] {
  const { group, shares, attachments, coupling } = peer.app(n);
  const has = [group !== null, shares.size > 0, attachments.size > 0, coupling !== null];
  return ALL.filter((_, at) => has[at]);
}

test.each<[string, Command, readonly string[]]>([
  ['the collaborator is removed', access(1, BOB, null), []],
  ['the user is removed', { type: 'user.set', user: BOB, role: null }, []],
  ['the collaborator keeps deploy', access(1, BOB, ['deploy']), ['pipeline']],
  ['the collaborator keeps operate', access(1, BOB, ['operate']), ['group', 'share', 'attachment']],
  ['another collaborator changes', access(1, 'eve@example.com', ['view']), ALL],
])('the links that remain when %s', (_, command, left) => {
  const peer = linked();
  expect([linksOf(peer), linkProblems(peer.view)]).toEqual([ALL, []]);
  peer.run(command);
  expect([linksOf(peer), linkProblems(peer.view)]).toEqual([left, []]);
  expect(peer.app(1)).toMatchObject({ group: { name: 'shop' }, coupling: { pipeline: PIPELINE } });
});

test('add-ons are detached in one release that needs no release command', () => {
  const peer = linked();
  peer.run(deploy('one', 2, { web: 'node .', release: 'false' }));
  const ops = peer.run(access(1, BOB, null));
  const releases = ops.filter(({ op }) => op.kind === 'release');
  expect(releases).toHaveLength(1);
  expect(releases[0]?.op.body).not.toHaveProperty('runsCommand');
  expect(releases[0]?.op.body).toMatchObject({ config: { CACHE1_URL: null, CACHE2_URL: null } });
});

test('links that an older version did not end stay, and are listed', () => {
  const peer = linked();
  const removal = peer.decide(access(1, BOB, null));
  peer.append(removal.ok ? removal.drafts.filter(({ body }) => body.kind === 'collaborator.set') : []);
  peer.run(access(1, 'eve@example.com', ['view']));
  expect(linksOf(peer)).toEqual(ALL);
  expect(linkProblems(peer.view).map(({ hint }) => /`kith (.*)`/.exec(hint)?.[1])).toEqual([
    'names:leave -a bobs',
    'volumes:unshare web:/srv --with bobs -a blog',
    'addons:detach CACHE1 -a bobs',
    'addons:detach CACHE2 -a bobs',
    'pipelines:remove -a bobs',
  ]);
});

test("links end with the previous owner's access after a transfer", () => {
  const peer = linked();
  peer.run({ type: 'app.transfer', app: appId(1), to: BOB });
  peer.run({ type: 'app.transfer', app: appId(1), to: ADA });
  expect(linksOf(peer)).toEqual(ALL);
  peer.run(access(1, BOB, null));
  expect(linksOf(peer)).toEqual([]);
});

test('links stay while the owner of the linked app has the right', () => {
  const peer = linked();
  for (const n of [1, 2]) peer.run(access(n, 'eve@example.com', ['deploy', 'operate']));
  peer.run({ type: 'user.set', user: 'eve@example.com', role: null });
  expect(linksOf(peer)).toEqual(ALL);
});

test("a guest's apps leave together, and a guest cannot push the group's owner out", () => {
  const peer = linked();
  peer.run(createApp(3, 'more'), { user: BOB });
  peer.run(join(3));
  peer.run(access(2, ADA, ['operate']));
  peer.run(access(2, ADA, null));
  const groups = [...groupsOf(peer.view).values()].map(({ name, holders }) => [name, holders.size]);
  expect(groups).toEqual([
    ['shop', 1],
    [expect.stringMatching(/^shop-\w{4}$/), 2],
  ]);
});

test('an app leaves the group of a collaborator whom its owner removes', () => {
  const [peer] = clusterWithApp(1) as [TestPeer];
  peer.run(createApp(2, 'bobs'), { user: BOB });
  peer.run(access(1, BOB, ['operate']));
  peer.run(access(2, ADA, ['operate']));
  for (const n of [2, 1]) peer.run(join(n));
  peer.run(access(1, BOB, null));
  expect([linksOf(peer, 1), linksOf(peer, 2)]).toEqual([[], ['group']]);
});

test.each([
  ['a clock is years ahead', 1e11, false],
  ['older agents wrote the ops', 0, true],
])('the first app to join owns the group when %s', (_, aheadMs, isOld) => {
  const [left, right] = clusterWithApp(2) as [TestPeer, TestPeer];
  left.run(createApp(2, 'young'));
  left.wall += aheadMs;
  for (const [peer, n, name] of [
    [left, 2, 'db'],
    [right, 1, 'api'],
    [left, 2, 'cache'],
  ] as const) {
    const { type: _type, ...fields } = join(n, name);
    if (isOld) peer.write({ kind: 'group.set', ...fields });
    else peer.run(join(n, name));
    sync(left, right);
  }
  for (const { view } of [left, right]) expect(groupsOf(view).get('shop')?.first.name).toBe('young');
});
