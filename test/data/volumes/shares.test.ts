import { expect, test } from 'vitest';
import { mustFindVolume } from '../../../src/api/data/volume.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import type { PeerId, VolumeId } from '../../../src/ids.ts';
import type { Command } from '../../../src/ledger/command.ts';
import type { Volume } from '../../../src/ledger/volumes/volume-types.ts';
import { misfitOf } from '../../../src/dynos/placement/eligible.ts';
import { volumeInfoCommand } from '../../../src/dynos/placement/slot-volumes.ts';
import type { WantedSlot } from '../../../src/dynos/placement/types.ts';
import { wantedSlots } from '../../../src/dynos/placement/wanted.ts';
import { volumeMounts } from '../../../src/data/volumes/mount-of.ts';
import { mustBeMovable } from '../../../src/data/volumes/move-rules.ts';
import {
  appId,
  clusterWithApp,
  createApp,
  deploy,
  refusal,
  sync,
  type TestPeer,
} from '../../ledger/builders.ts';
import { peerAt } from '../../dynos/placement/builders.ts';

const [BLOG, PROXY] = [appId(1), appId(2)];
const id = (n: number): VolumeId => `00000000-0000-4000-8000-00000000000${n}` as VolumeId;
const COPY = '00000000000000c1';
const DATA = { app: BLOG, volume: id(1) };

function share(path: string, n: number | null = 1, isReadOnly = false): Command {
  const from = n === null ? null : { owner: BLOG, volume: id(n), isReadOnly };
  return { type: 'volume.share', app: PROXY, process: 'web', path, from };
}

function create(at: TestPeer, n: number, name: string): void {
  at.run({ type: 'volume.create', app: BLOG, volume: id(n), name, place: { peer: at.id, copy: COPY } });
  at.run({ type: 'volume.ready', app: BLOG, volume: id(n), by: at.id, copy: COPY });
}

/** The first peer has the volume of "blog". */
function twoApps(): readonly [TestPeer, TestPeer] {
  const [a, b] = clusterWithApp(2) as [TestPeer, TestPeer];
  for (const command of [deploy('one'), createApp(2, 'proxy'), deploy('two', 2)]) a.run(command);
  create(a, 1, 'data');
  sync(a, b);
  return [a, b];
}

function slotOf(peer: TestPeer, app = PROXY): WantedSlot {
  return wantedSlots(peer.view).find((slot) => slot.app === app) as WantedSlot;
}

test('a share ties the dynos of both apps to a Docker host, and restarts only those that get it', () => {
  const [a] = twoApps();
  a.run({ type: 'volume.mount', ...DATA, mount: { process: 'web', path: '/app/data' } });
  const [owner, user] = [slotOf(a, BLOG), slotOf(a)];
  a.run(share('/srv', 1, true));
  expect(slotOf(a).volumes).toMatchObject([{ peer: a.id, path: '/srv', isShared: true, isReadOnly: true }]);
  expect(slotOf(a).volumes.map((volume) => volumeInfoCommand(volume))).toEqual([
    'kith volumes:info data -a blog',
  ]);
  expect(slotOf(a).generation).not.toBe(user.generation);
  expect(slotOf(a, BLOG)).toEqual({ ...owner, volumes: [{ ...owner.volumes[0], isShared: true }] });
  const misfit = (peer: PeerId, runtime: 'docker' | 'process'): unknown =>
    misfitOf(peerAt('a', { peer, runtime }), { ...slotOf(a), arch: 'any' });
  expect([misfit(a.id, 'docker'), misfit(a.id, 'process'), misfit('b' as PeerId, 'docker')]).toEqual([
    null,
    'format',
    'volume',
  ]);
  a.run(share('/srv', null));
  expect([slotOf(a, BLOG), slotOf(a)]).toEqual([owner, user]);
});

test('asking the wrong app for a shared volume points to its owner', () => {
  const [a] = twoApps();
  a.run(share('/srv'));
  expect(() => mustFindVolume(a.view.apps.get(PROXY) as App, 'data')).toThrow(
    expect.objectContaining({ hint: expect.stringContaining('name the app that owns it') }),
  );
});

test("a restore stops the other app's dynos, and replaces them", () => {
  const [a] = twoApps();
  a.run(share('/srv'));
  const before = slotOf(a).generation;
  a.run({ type: 'volume.hold', ...DATA, by: a.id, why: 'restore' });
  expect(slotOf(a).volumes).toMatchObject([{ stopped: 'is being restored' }]);
  const [hold, copy] = [a.app().volumes.get(id(1))?.heldBy, '00000000000000c2'];
  if (hold == null) throw new Error('The volume is not held');
  a.run({ type: 'volume.move', ...DATA, by: a.id, hold, to: { peer: a.id, copy } });
  a.run({ type: 'volume.ready', ...DATA, by: a.id, copy });
  expect(slotOf(a).volumes).toMatchObject([{ copy, stopped: null }]);
  expect(slotOf(a).generation).not.toBe(before);
});

test('a shared volume and its app cannot be destroyed until the other app is gone', () => {
  const [a] = twoApps();
  a.run(share('/srv'));
  const commands: Command[] = [
    { type: 'volume.destroy', ...DATA },
    { type: 'app.destroy', app: BLOG },
  ];
  for (const command of commands) {
    const decision = a.decide(command);
    expect(refusal(decision).message).toContain('shared with "proxy"');
    expect(JSON.stringify(decision)).toContain('web:/srv --with proxy -a blog');
  }
  a.run({ type: 'app.destroy', app: PROXY });
  for (const command of commands) a.run(command);
});

test.each<Command>([
  { type: 'volume.destroy', ...DATA },
  { type: 'app.destroy', app: BLOG },
])('dynos stay stopped if $type removed their volume during a split', (command) => {
  const [a, b] = twoApps();
  a.run(share('/srv'));
  b.run(command);
  sync(a, b);
  expect(slotOf(a).volumes).toMatchObject([{ stopped: expect.stringContaining('no longer exists') }]);
  expect(slotOf(b)).toEqual(slotOf(a));
});

test('shares may be nested, but need one host and a path each', () => {
  const [a, b] = twoApps();
  create(a, 2, 'inner');
  create(b, 3, 'far');
  sync(a, b);
  a.run(share('/srv'));
  a.run(share('/srv/inner', 2));
  expect(refusal(a.decide(share('/srv', 2))).message).toContain('already has another shared volume');
  expect(refusal(a.decide(share('/far', 3))).message).toContain('on another host');
  expect(refusal(a.decide(share('/etc', 2))).message).toContain('reserved');
});

test('owners are corrected unless another user may write to the volume', () => {
  const [a] = twoApps();
  a.run({ type: 'volume.mount', ...DATA, mount: { process: 'web', path: '/app/data' } });
  // A dyno that restarts after a crash keeps this slot.
  const slot = slotOf(a, BLOG);
  const mountOf = volumeMounts(
    () => a.view,
    () => '/folder',
  );
  const hasOthers = (): unknown => slot.volumes.map((volume) => mountOf(volume, slot).hasOtherWriters);
  a.run(share('/srv'));
  expect(hasOthers()).toEqual([false]);
  a.run(createApp(3, 'undeployed'));
  for (const isReadOnly of [true, false]) {
    const from = { owner: BLOG, volume: id(1), isReadOnly };
    a.run({ type: 'volume.share', app: appId(3), process: 'web', path: '/srv', from });
    expect(hasOthers()).toEqual([!isReadOnly]);
  }
});

test('a move may not separate the volumes of running dynos, but may join them', () => {
  const [a, b] = twoApps();
  create(a, 2, 'near');
  create(b, 3, 'far');
  sync(a, b);
  const move = (): void => mustBeMovable(a.view, a.app(), a.app().volumes.get(id(1)) as Volume);
  a.run(share('/srv'));
  b.run(share('/far', 3));
  sync(a, b);
  expect(slotOf(a).volumes.map(({ peer }) => peer)).toEqual([a.id, b.id]);
  expect(move).not.toThrow();
  a.run(share('/far', null));
  // The type `run` has no formation, so it cannot be scaled to 0.
  for (const n of [1, 2]) a.run({ ...share(`/at${n}`, n), process: 'run' } as Command);
  expect(move).not.toThrow();
  a.run(share('/near', 2));
  expect(move).toThrow('web of "proxy" also mounts "near"');
});
