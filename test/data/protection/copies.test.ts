import { expect, test } from 'vitest';
import { DEFAULT_POLICY, POLICY_OFF } from '../../../src/ledger/protection/policy.ts';
import { failsOver, mirrorOf } from '../../../src/ledger/volumes/holders.ts';
import type { Volume } from '../../../src/ledger/volumes/volume-types.ts';
import { keepsNewerMirror } from '../../../src/data/live-copies/held-mirrors.ts';
import { authorOf, canNeverRun, whyNotBegin } from '../../../src/data/protection/failover-rules.ts';
import { planCopies } from '../../../src/data/protection/plan-copies.ts';
import { Room } from '../../../src/data/protection/room.ts';
import { inSync, outOfSync, swapped } from '../../../src/data/roles/changes.ts';
import { dynoFact, wantedSlot } from '../../dynos/placement/builders.ts';
import { app, Scene } from './scene.ts';

/** Two tied volumes, whose copies the policy is about to remove. */
function turnedOff(): Scene {
  const scene = new Scene(3, ['data', 'files']).settle();
  scene.ledger.run({ type: 'protection.set', policy: POLICY_OFF });
  return scene;
}

function countWrites(scene: Scene, change: Partial<Volume> = {}): number {
  const { sight, ledger } = scene;
  const first = { app: ledger.app(), volume: scene.volume() };
  const second = { ...first, volume: { ...scene.volume('files'), ...change } };
  return [...planCopies(sight, new Room(sight), [first, second])].filter(({ tag }) => tag === 'write').length;
}

test('removes no copy while one is newer than its volume', () => {
  const scene = turnedOff();
  expect(countWrites(scene)).toBe(2);
  scene.facts[0] = { mirrors: { [scene.volume().id]: { copy: 'b'.repeat(16), isAhead: true } } };
  expect(countWrites(scene)).toBe(0);
});

test('removes no copy of a volume on a bad disk', () => {
  const scene = turnedOff();
  scene.facts[0] = { disk: { freeMiB: 50_000, totalMiB: 200_000, trouble: 'failing' } };
  expect(countWrites(scene)).toBe(0);
});

test('removes no copy during a move or a takeover of a tied volume', () => {
  const scene = turnedOff();
  const { mirror, place } = scene.volume('files');
  const roles = swapped(inSync(mirror!.roles!, scene.id(2)), 'failover')!;
  const changes: Partial<Volume>[] = [
    { ready: false },
    { hold: 'move' },
    { place: { ...place, peer: scene.id(2) } },
    { mirror: { ...mirror!, roles } },
  ];
  expect(changes.map((change) => countWrites(scene, change))).toEqual([0, 0, 0, 0]);
});

test('a copy goes without a comparison only if a user has turned it off', () => {
  const scene = turnedOff().settle();
  expect(keepsNewerMirror(scene.volume())).toBe(true);
  scene.replicate({ isOn: false });
  expect(keepsNewerMirror(scene.volume())).toBe(false);
});

test('begins failover again only after the roles have left sync', () => {
  const scene = new Scene(3).settle();
  const { id, mirror } = scene.volume();
  const roles = inSync(mirror!.roles!, scene.id(2));
  const publish = { type: 'volume.mirror-roles', app, volume: id, base: mirror!.base } as const;
  scene.ledger.run({ ...publish, roles });
  for (const hasFailover of [false, true]) {
    scene.ledger.run({ type: 'protection.set', policy: { ...DEFAULT_POLICY, hasFailover } });
    expect(failsOver(scene.settle().volume())).toBe(false);
  }
  scene.ledger.run({ ...publish, roles: outOfSync(roles) });
  expect(failsOver(scene.settle().volume())).toBe(true);
});

test('the holder must write each wish that ends failover, until it is removed', () => {
  const scene = new Scene(3).settle();
  const author = (isOn: boolean, failover: 'auto' | 'manual') =>
    authorOf(scene.ledger.view, {
      type: 'volume.mirror',
      app,
      volume: scene.volume().id,
      wish: { isOn, peer: null, failover },
    });
  expect([author(true, 'manual'), author(false, 'auto'), author(true, 'auto')]).toEqual([
    scene.id(1),
    scene.id(1),
    null,
  ]);
  scene.ledger.run({ type: 'member.remove', peer: scene.id(1) });
  expect(author(true, 'manual')).toBeNull();
});

test("leaves a user's automatic failover on", () => {
  const scene = turnedOff();
  scene.replicate({ failover: 'auto' });
  expect(countWrites(scene)).toBe(0);
});

test('keeps the copy of a volume whose warnings are turned off', () => {
  const scene = new Scene(2).settle();
  scene.ledger.run({ type: 'volume.silence', app, volume: scene.volume().id, isSilenced: true });
  expect(scene.settle().volume().mirror?.isOn).toBe(true);
});

test('begins no failover while the others are not a majority, or to a distant copy', () => {
  const scene = new Scene(3);
  const why = () =>
    whyNotBegin(scene.sight, { app: scene.ledger.app(), volume: scene.volume() }, scene.id(1));
  expect(why()).toBeNull();
  scene.off.add(2);
  expect(why()).toContain('not a majority');
  scene.facts.push({ near: [scene.id(2)] }, { near: [] });
  expect(why()).toContain('another place');
});

test('does not give up a holder that is off, or whose runtime is down', () => {
  const scene = new Scene(3);
  scene.facts[1] = { runtimeDown: 'restarting' };
  scene.off.add(2);
  const owned = { app: scene.ledger.app(), volume: scene.volume() };
  expect([1, 2].map((host) => canNeverRun(scene.sight, owned, scene.id(host)))).toEqual([false, false]);
});

test.for(['a user has chosen it', 'no other host has room'])(
  'ends failover to a holder that cannot run the app, and keeps the copy there if %s',
  (reason) => {
    const scene = new Scene(3).settle();
    if (reason === 'a user has chosen it') scene.replicate({ peer: scene.id(1) });
    else scene.facts[2] = { disk: { freeMiB: 2_000, totalMiB: 200_000 } };
    scene.facts[1] = { arch: 'arm64' };
    const volume = scene.settle().volume();
    expect([mirrorOf(volume)?.peer, failsOver(volume)]).toEqual([scene.id(1), false]);
  },
);

test('does not wait for a dyno that has crashed, or that may wait for its lease', () => {
  const modes = (
    [
      [new Scene(3), 'crashed'],
      [turnedOff(), 'starting'],
    ] as const
  ).map(([scene, phase]) => {
    scene.ledger.run({
      type: 'protection.set',
      policy: { ...DEFAULT_POLICY, hasFailover: phase === 'crashed' },
    });
    scene.facts[0] = {
      dynos: [dynoFact(wantedSlot('blog/web.1'), { app, phase, since: scene.now })],
    };
    return scene.settle().volume().mirror?.failover;
  });
  expect(modes).toEqual(['auto', 'manual']);
});

test("gives a database server's volume no live copy", () => {
  const scene = new Scene(3);
  const owned = { app: scene.ledger.app(), volume: scene.volume() };
  const sight = { ...scene.sight, servers: [{ ...owned, engine: 'redis' as const }] };
  expect([...planCopies(sight, new Room(sight), [owned])]).toEqual([]);
});
