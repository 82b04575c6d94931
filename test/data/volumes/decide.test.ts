import { expect, test } from 'vitest';
import type { BackupId, OpId, PeerId, VolumeId } from '../../../src/ids.ts';
import { generationOf } from '../../../src/ledger/apps/generation.ts';
import type { Command } from '../../../src/ledger/command.ts';
import { wantedSlots } from '../../../src/dynos/placement/wanted.ts';
import {
  appId,
  blobId,
  clusterWithApp,
  deploy,
  refusal,
  sync,
  WEB,
  type TestPeer,
} from '../../ledger/builders.ts';
import type { Roles } from '../../../src/ledger/volumes/roles-types.ts';
import { firstRoles } from '../../../src/ledger/volumes/roles.ts';
import { forced, withFollower } from '../../../src/data/roles/changes.ts';
import { planVolumes } from '../../../src/data/volumes/plan-volumes.ts';

const APP = appId(1);
const id = (n: number): VolumeId => `00000000-0000-4000-8000-00000000000${n}` as VolumeId;
const COPY = '00000000000000c1';

function create(peer: PeerId, n = 1, name = 'data'): Command {
  return { type: 'volume.create', app: APP, volume: id(n), name, place: { peer, copy: COPY } };
}

function mount(process: string, path: string, n = 1): Command {
  return { type: 'volume.mount', app: APP, volume: id(n), mount: { process, path } };
}

function ready(by: PeerId, n = 1): Command {
  return { type: 'volume.ready', app: APP, volume: id(n), by, copy: COPY };
}

/** Two peers; the first has the volume. */
function withVolume(): readonly [TestPeer, TestPeer] {
  const [a, b] = clusterWithApp(2);
  if (a === undefined || b === undefined) throw new Error('no peers');
  a.run(deploy('one'));
  a.run(create(a.id));
  a.run(ready(a.id));
  sync(a, b);
  return [a, b];
}

test('mounting a volume changes the generation, and unmounting restores it', () => {
  const [a] = withVolume();
  const before = generationOf(a.app(), WEB, 1);
  a.run(mount('web', '/app/data'));
  expect(generationOf(a.app(), WEB, 1)).not.toBe(before);
  a.run({ type: 'volume.mount', app: APP, volume: id(1), mount: null });
  expect(generationOf(a.app(), WEB, 1)).toBe(before);
});

test.each([
  ['web', '/app', 'reserved for the app or the system'],
  ['web', '/etc/x', 'reserved for the app or the system'],
  ['web', 'data', 'not a normalized absolute path'],
  ['web', '/app/../etc', 'not a normalized absolute path'],
  ['web', '/app/data/', 'not a normalized absolute path'],
  ['we b', '/app/data', 'the process type is not valid'],
])('rejects mounting a volume at %s:%s', (process, path, why) => {
  const [a] = withVolume();
  expect(refusal(a.decide(mount(process, path))).message).toContain(why);
});

test('the volumes of a process type must be on one peer and must not overlap', () => {
  const [a, b] = withVolume();
  a.run(mount('web', '/app/data'));
  a.run(create(a.id, 2, 'more'));
  a.run(ready(a.id, 2));
  expect(refusal(a.decide(mount('web', '/app/data/more', 2))).message).toContain(
    'overlaps with another volume',
  );
  expect(a.decide(mount('web', '/app/more', 2)).ok).toBe(true);
  a.run(create(b.id, 3, 'far'));
  sync(a, b);
  b.run({ type: 'volume.ready', app: APP, volume: id(3), by: b.id, copy: COPY });
  expect(refusal(b.decide(mount('web', '/app/far', 3))).message).toContain('on another host');
});

test('only a volume’s peer can hold or move it, and a move needs the hold used for the copy', () => {
  const [a, b] = withVolume();
  const hold = (by: PeerId): Command => ({ type: 'volume.hold', app: APP, volume: id(1), by, why: 'move' });
  const to = { peer: b.id, copy: '00000000000000c2' };
  const move = (held: OpId): Command => ({
    type: 'volume.move',
    app: APP,
    volume: id(1),
    by: a.id,
    hold: held,
    to,
  });
  const release: Command = { type: 'volume.hold', app: APP, volume: id(1), by: a.id, why: null };
  expect(refusal(b.decide(hold(b.id))).message).toContain('it is on another host');
  const [ended] = a.run(hold(a.id));
  a.run(release);
  const [held] = a.run(hold(a.id));
  expect(refusal(a.decide(move(ended?.id as OpId))).message).toContain('were not stopped');
  a.run(move(held?.id as OpId));
  expect(refusal(a.decide(hold(a.id))).code).toBe('conflict');
  expect(a.app().volumes.get(id(1))).toMatchObject({ ready: false, hold: 'move', place: { peer: b.id } });
});

test('a moving volume returns to its source if the target peer is removed', () => {
  const [a, b] = withVolume();
  const at = { app: APP, volume: id(1), by: a.id } as const;
  const [held] = a.run({ type: 'volume.hold', ...at, why: 'move' });
  const to = { peer: b.id, copy: '00000000000000c2' };
  a.run({ type: 'volume.move', ...at, hold: held?.id as OpId, to });
  const back: Command = { type: 'volume.return', app: APP, volume: id(1), by: a.id };
  expect(refusal(a.decide(back)).code).toBe('conflict');
  a.run({ type: 'member.remove', peer: b.id });
  a.run(back);
  expect(a.app().volumes.get(id(1))).toMatchObject({
    ready: true,
    hold: null,
    place: { peer: a.id, copy: COPY },
  });
});

test('a mounted volume cannot be destroyed, and a destroyed volume is remembered', () => {
  const [a] = withVolume();
  a.run(mount('web', '/app/data'));
  const destroy: Command = { type: 'volume.destroy', app: APP, volume: id(1) };
  expect(refusal(a.decide(destroy)).message).toContain('"web" has it mounted');
  a.run({ type: 'volume.mount', app: APP, volume: id(1), mount: null });
  a.run(destroy);
  expect(a.app().volumes.size).toBe(0);
  expect([...a.app().destroyedVolumes.keys()]).toEqual([id(1)]);
});

test('discards a folder only if the ledger knows its volume and no longer names it', () => {
  const [a] = withVolume();
  const held = [1, 2].map((n) => ({ volume: id(n), copy: COPY, state: 'live' as const }));
  expect(planVolumes(a.view, a.id, held, new Set())).toEqual([]);
  a.run({ type: 'volume.destroy', app: APP, volume: id(1) });
  expect(planVolumes(a.view, a.id, held, new Set())).toMatchObject([{ tag: 'discard', volume: id(1) }]);
});

test('discards the source of a move only once the target is ready', () => {
  const [a, b] = withVolume();
  const at = { app: APP, volume: id(1), by: a.id } as const;
  const plan = () => planVolumes(a.view, a.id, [{ volume: id(1), copy: COPY, state: 'live' }], new Set());
  const [held] = a.run({ type: 'volume.hold', ...at, why: 'move' });
  const to = { peer: b.id, copy: '00000000000000c2' };
  a.run({ type: 'volume.move', ...at, hold: held?.id as OpId, to });
  sync(a, b);
  expect(plan()).toEqual([]);
  b.run({ type: 'volume.ready', ...at, by: b.id, copy: to.copy });
  sync(a, b);
  expect(plan()).toMatchObject([{ tag: 'discard', copy: COPY }]);
});

test('a late duplicate of volume.create does not undo a move', () => {
  const [a, b] = withVolume();
  const at = { app: APP, volume: id(1), by: a.id } as const;
  const [held] = a.run({ type: 'volume.hold', ...at, why: 'move' });
  const to = { peer: b.id, copy: '00000000000000c2' };
  a.run({ type: 'volume.move', ...at, hold: held?.id as OpId, to });
  a.write({
    kind: 'volume.create',
    app: APP,
    volume: id(1),
    name: 'data',
    place: { peer: a.id, copy: COPY },
  });
  expect(a.app().volumes.get(id(1))).toMatchObject({ place: to, ready: false });
});

test('volumes can be mounted for one-off dynos and release commands', () => {
  const [a] = withVolume();
  const before = generationOf(a.app(), WEB, 1);
  a.run(mount('release', '/app/data'));
  expect(a.app().volumes.get(id(1))?.mount).toMatchObject({ type: 'release' });
  expect(generationOf(a.app(), WEB, 1)).toBe(before);
});

test('any peer can record a backup, which outlives its volume until it is removed', () => {
  const [a, b] = withVolume();
  const backup = '0000000a' as BackupId;
  const kept = { peer: b.id, archive: blobId('archive'), bytes: 9 };
  const keep: Command = { type: 'volume.backup', app: APP, volume: id(1), backup, kept };
  a.run(keep);
  expect(a.run(keep)).toEqual([]);
  a.run({ type: 'volume.destroy', app: APP, volume: id(1) });
  sync(a, b);
  expect(b.app().backups.get(backup)).toMatchObject({ name: 'data', volume: id(1), bytes: 9 });
  b.run({ ...keep, kept: null });
  sync(a, b);
  expect(a.app().backups.size).toBe(0);
  expect(refusal(a.decide({ ...keep, kept: null })).message).toBe("Couldn't find that backup.");
  expect(refusal(a.decide({ ...keep, volume: id(7) })).message).toBe("Couldn't find that volume.");
});

test('removing a peer requires force if volumes would be lost', () => {
  const [a, b] = withVolume();
  const remove: Command = { type: 'member.remove', peer: a.id };
  expect(refusal(b.decide(remove))).toMatchObject({ code: 'conflict' });
  expect(refusal(b.decide(remove)).message).toContain(
    'volume "data" of "blog" is on that host and would be lost',
  );
  expect(b.decide({ ...remove, force: true }).ok).toBe(true);
  // During a move, the volume still counts as being on the source peer.
  const [hold] = a.run({ type: 'volume.hold', app: APP, volume: id(1), by: a.id, why: 'move' });
  const to = { peer: b.id, copy: '00000000000000c2' };
  a.run({ type: 'volume.move', app: APP, volume: id(1), by: a.id, hold: hold?.id as OpId, to });
  sync(a, b);
  expect(b.decide(remove).ok).toBe(false);
  b.run({ type: 'volume.ready', app: APP, volume: id(1), by: b.id, copy: to.copy });
  expect(b.decide(remove).ok).toBe(true);
});

test('a volume is lost when its host is removed, and a new one with the same name inherits its mount', () => {
  const [a, b] = withVolume();
  b.run(mount('web', '/app/data'));
  expect(refusal(b.decide(create(b.id, 2))).code).toBe('conflict');
  b.run({ type: 'member.remove', peer: a.id, force: true });
  const [slot] = wantedSlots(b.view);
  expect(slot?.volumes[0]?.stopped).toContain('was removed from the cluster: its files are lost');
  b.run(create(b.id, 2));
  expect([...b.app().volumes.values()]).toMatchObject([
    { id: id(2), mount: { type: 'web', path: '/app/data' } },
  ]);
  b.run(ready(b.id, 2));
  expect(wantedSlots(b.view)[0]?.volumes).toMatchObject([{ peer: b.id, stopped: null }]);
});

const REF = { app: APP, volume: id(1) };
type Deed = (peer: TestPeer, copy: string) => void;

function placeAt(peer: TestPeer) {
  return peer.app().volumes.get(id(1))!.place;
}

const restore: Deed = (peer, copy) => {
  const [hold] = peer.run({ type: 'volume.hold', ...REF, by: peer.id, why: 'restore' });
  peer.run({ type: 'volume.move', ...REF, by: peer.id, hold: hold!.id, to: { peer: peer.id, copy } });
  peer.run({ type: 'volume.ready', ...REF, by: peer.id, copy });
};
const recovery: Deed = (peer, copy) => {
  peer.run({ type: 'volume.recover', ...REF, from: placeAt(peer), to: { peer: peer.id, copy } });
  peer.run({ type: 'volume.ready', ...REF, by: peer.id, copy });
};
const takeover: Deed = (peer, copy) => {
  const part = { ...REF, source: placeAt(peer).copy, copy, handover: { cause: 'forced', asOf: 0 } } as const;
  peer.run({ type: 'volume.handOver', to: peer.id, parts: [part] });
  peer.run({ type: 'volume.ready', ...REF, by: peer.id, copy });
};

function fateOf(peer: TestPeer, copy: string) {
  const steps = planVolumes(peer.view, peer.id, [{ volume: id(1), copy, state: 'live' }], new Set());
  const step = steps.find((each) => each.tag === 'discard');
  return step === undefined ? 'used' : step.isOverruled ? 'kept' : 'trash';
}

test.for([
  ['a restore and a takeover', restore, takeover],
  ['a restore and a recovery', restore, recovery],
  ['a recovery and a takeover', recovery, takeover],
  ['two takeovers', takeover, takeover],
] as const)('of %s on two sides of a split, the loser is kept', ([, atA, atB]) => {
  for (const leadMs of [-5_000, 5_000]) {
    const [a, b] = withVolume();
    (leadMs > 0 ? a : b).wall += Math.abs(leadMs);
    atA(a, 'a'.repeat(16));
    atB(b, 'b'.repeat(16));
    sync(a, b);
    const fates = [fateOf(a, 'a'.repeat(16)), fateOf(b, 'b'.repeat(16))];
    expect(fates).toEqual(leadMs > 0 ? ['used', 'kept'] : ['kept', 'used']);
  }
});

test('a folder that a recovery replaces is kept, and those that restores replace go to the trash', () => {
  const [a, b] = withVolume();
  recovery(b, 'b'.repeat(16));
  restore(b, 'c'.repeat(16));
  restore(b, 'd'.repeat(16));
  sync(a, b);
  expect(fateOf(a, COPY)).toBe('kept');
  expect(['b', 'c', 'd'].map((each) => fateOf(b, each.repeat(16)))).toEqual(['trash', 'trash', 'used']);
});

test.for<[string, Command[]]>([
  ['destroying a volume', [{ type: 'volume.destroy', ...REF }]],
  ['destroying an app', [{ type: 'app.destroy', app: APP }]],
  [
    'purging an app',
    [
      { type: 'app.destroy', app: APP },
      { type: 'app.purge', apps: [APP] },
    ],
  ],
])('%s spares a copy that took over behind a split', ([, commands]) => {
  const [a, b] = withVolume();
  takeover(b, 'b'.repeat(16));
  for (const command of commands) a.run(command);
  sync(a, b);
  expect([fateOf(a, COPY), fateOf(b, 'b'.repeat(16))]).toEqual(['trash', 'kept']);
});

test("an older agent's destroy op gives up the current copy", () => {
  const [a] = withVolume();
  a.write({ kind: 'volume.destroy', ...REF });
  expect(fateOf(a, COPY)).toBe('trash');
});

/** Two peers that know the second as the follower. */
function withRoles() {
  const [a, b] = withVolume();
  const ref = { app: APP, volume: id(1) };
  const seat = { peer: b.id, copy: '00000000000000c2', slot: 2 } as const;
  const roles = withFollower(firstRoles({ peer: a.id, copy: COPY }), seat);
  const publish = (chosen: Roles): Command => ({
    type: 'volume.roles',
    ...ref,
    base: 'created',
    roles: chosen,
  });
  a.run({
    type: 'volume.replicate',
    ...ref,
    wish: { engine: 'redis', isOn: true, peer: null, secret: Uint8Array.of(1) },
  });
  a.run(publish(roles));
  sync(a, b);
  return { a, b, ref, seat, roles, publish };
}

test('the newest roles decide where a volume is, in either order of arrival', () => {
  const { a, b, seat, roles, publish } = withRoles();
  b.run(publish(forced(roles, seat)));
  a.run(publish({ ...roles, version: 9 }));
  sync(a, b);
  expect(a.app().volumes).toEqual(b.app().volumes);
  expect(a.app().volumes.get(id(1))).toMatchObject({ place: { peer: b.id }, ready: true, overruled: [COPY] });
});

test('roles from before a recovery no longer count, even if they arrive later', () => {
  const { a, b, ref, roles, publish } = withRoles();
  const to = { peer: b.id, copy: '00000000000000c3' };
  b.run({ type: 'volume.recover', ...ref, from: roles.primary, to });
  a.run(publish({ ...roles, version: 9 }));
  sync(a, b);
  expect(a.app().volumes.get(id(1))).toMatchObject({ place: to, replication: { isOn: true } });
  expect(a.app().volumes.get(id(1))?.roles).toBeUndefined();
});

test('a copy that was promoted while the other side removed the follower is kept', () => {
  const { a, b, ref, seat, roles, publish } = withRoles();
  a.run(publish(withFollower(roles, null)));
  a.run({ type: 'volume.endRoles', ...ref, by: a.id });
  b.run(publish(forced(roles, seat)));
  sync(a, b);
  expect(b.app().volumes.get(id(1))?.overruled).toContain(seat.copy);
});

test('a former follower is kept when a backup replaces the primary', () => {
  const { b, ref, seat, roles, publish } = withRoles();
  b.run(publish({ ...withFollower(roles, null), former: { peer: seat.peer, copy: seat.copy } }));
  b.run({
    type: 'volume.recover',
    ...ref,
    from: roles.primary,
    to: { peer: b.id, copy: '00000000000000c3' },
  });
  expect(b.app().volumes.get(id(1))?.overruled).toContain(seat.copy);
});

test('a primary and its follower are kept when a backup replaces them without their host', () => {
  const { a, b, seat } = withRoles();
  recovery(b, 'b'.repeat(16));
  sync(a, b);
  expect([fateOf(a, COPY), fateOf(b, seat.copy)]).toEqual(['kept', 'kept']);
});

test('a former primary that followed after a switch goes to the trash', () => {
  const { a, seat, roles, publish } = withRoles();
  a.run(publish(withFollower({ ...roles, epoch: 2, primary: seat }, null)));
  expect(fateOf(a, COPY)).toBe('trash');
});

test('the later primary wins if a forgetful voter gave one version two successors', () => {
  const { a, b, seat, roles, publish } = withRoles();
  b.run(publish({ ...roles, version: roles.version + 1, epoch: 2, primary: seat, follower: roles.primary }));
  a.run(publish({ ...roles, version: 9 }));
  sync(a, b);
  for (const peer of [a, b]) expect(peer.app().volumes.get(id(1))?.place.peer).toBe(b.id);
});
