import { describe, expect, test } from 'vitest';
import { needOf } from '../../src/data/live-copies/held-mirrors.ts';
import { afterFailedPrefetch, blobsToRun } from '../../src/peer/mirror-moves.ts';
import { volumesAtRisk } from '../../src/data/volumes/plan-volumes.ts';
import type { PeerFacts } from '../../src/facts.ts';
import { peerStatusesIn } from '../../src/peer/peer-statuses.ts';
import { planRecovery } from '../../src/data/backups/plan-recovery.ts';
import { MirrorStage, playMirrors } from './mirror-stage.ts';
import type { SimPeer } from './sim-peer.ts';

const SEEDS = Array.from({ length: Number(process.env['KITH_SIM_SEEDS'] ?? 3) }, (_, i) => i + 1);

type Change = (facts: PeerFacts) => Partial<PeerFacts>;

/** A mirror that was never verified, and one with a damaged file. */
const DOUBTS = [{ verifiedAt: null }, { damaged: [{ host: 'a', path: 'file' }] }].map(
  (doubt): Change =>
    ({ mirrors = {} }) => ({
      mirrors: Object.fromEntries(
        Object.entries(mirrors).map(([id, fact]) => [
          id,
          { ...fact, ...(fact.verification && { verification: { ...fact.verification, ...doubt } }) },
        ]),
      ),
    }),
);

function withDisk(trouble: 'full' | 'failing'): Change {
  return ({ disk }) => ({ disk: { ...disk!, trouble } });
}

function statusesAt({ state }: SimPeer, change?: Change) {
  return peerStatusesIn(state).map(({ facts, ...status }) => ({
    ...status,
    facts: facts && { ...facts, ...change?.(facts) },
  }));
}

test.each(SEEDS)('keeps one writer, bounds the loss, and recovers, under the faults of seed %i', (seed) => {
  expect(() => playMirrors(seed)).not.toThrow();
});

test.for([
  { hosts: 2, to: 'holder', isConfirmed: false },
  { hosts: 2, to: 'holder', isConfirmed: true },
  { hosts: 3, to: 'witness', isConfirmed: false },
  { hosts: 3, to: 'witness', isConfirmed: true },
] as const)(
  'the folders that a move leaves take over, but only by command: %o',
  ({ hosts, to, isConfirmed }) => {
    const stage = new MirrorStage(hosts);
    const { writer, [to]: target } = stage.cast();
    const hasMoved = () =>
      stage.volumes(writer).every(({ place, ready }) => place.peer === target.peer && ready === isConfirmed);
    stage.mirrors.move(writer, target.peer);
    for (let ms = 0; ms < 60_000 && !hasMoved(); ms += 5) stage.run(5);
    target.crash('power-off');
    stage.run(400_000);
    expect(hasMoved()).toBe(true);
    const present = { peers: statusesAt(writer), now: writer.now().wall };
    for (const volume of stage.volumes(writer))
      expect(
        planRecovery(
          writer.state.fold.view,
          present,
          { app: stage.app(writer, stage.id), volume },
          { backup: null },
        ),
      ).toEqual({
        tag: 'mirror',
        peer: writer.peer,
        at: expect.toSatisfy((at: number) => at <= volume.handover!.at),
      });
    stage.mirrors.voters[0].promote(writer, 'forced');
    stage.until('the former writer serves', () => stage.serves(writer), 60_000);
    target.start();
    stage.untilSafe();
    expect(stage.files.losses).toEqual([]);
    expect(stage.files.trash.filter(({ host, isKept }) => host !== target || !isKept)).toEqual([]);
  },
);

describe('three hosts with fast failover', () => {
  test('the holder takes over from a writer that lost power, whose folders are later set aside', () => {
    const stage = new MirrorStage(3).fast();
    const { writer, holder } = stage.cast();
    stage.files.full.add(holder);
    stage.run(500);
    writer.crash('power-off');
    stage.files.full.clear();
    stage.until('the holder serves', () => stage.serves(holder), 40_000);
    writer.start();
    stage.untilSafe();
    expect(stage.files.losses[0]?.ms).toBeLessThan(4_000);
    expect(stage.files.trash.map(({ host }) => host.name)).toEqual([writer.name, writer.name]);
  });

  test('the holder waits for a writer that said goodbye before its vote was through', () => {
    const stage = new MirrorStage(3).fast();
    const { writer } = stage.cast();
    for (const voters of stage.mirrors.voters) voters.full = writer;
    writer.dispatch({ tag: 'stopAll' });
    stage.until('its dynos have stopped', () => writer.state.dynos.size === 0, 40_000);
    writer.dispatch({ tag: 'leave' });
    stage.run(100);
    writer.crash('power-off');
    stage.run(60_000);
    expect(stage.cast().writer.name).toBe(writer.name);
  });

  test('a new mirror does not wait for a host that the volume left earlier', () => {
    const stage = new MirrorStage(3).fast();
    const { writer, holder, witness } = stage.cast();
    stage.mirrors.move(writer, holder.peer);
    stage.until('its dynos have stopped', () => writer.state.dynos.size === 0, 40_000);
    stage.until('the holder serves', () => stage.serves(holder), 10_000);
    stage.wish(holder, { isOn: false });
    writer.crash('power-off');
    stage.run(30_000);
    stage.wish(holder, { failover: 'manual' });
    stage.run(5_000);
    expect(stage.cast().holder.name).toBe(witness.name);
  });

  test('a replaced mirror stays while its successor has only old files', () => {
    const stage = new MirrorStage(3).fast();
    const { writer, holder, witness } = stage.cast();
    const needs = (change?: Change) =>
      stage.files
        .held(witness)
        .map((held) => needOf(witness.state.fold.view, statusesAt(witness, change), witness.peer, held));
    stage.wish(writer, { peer: witness.peer });
    stage.run(90_000);
    stage.files.full.add(holder);
    stage.wish(writer, { peer: holder.peer });
    stage.run(10_000);
    expect(needs()).toEqual(['needed', 'needed']);
    stage.files.full.clear();
    stage.run(14_000);
    expect(needs()).toEqual(['spare', 'spare']);
    for (const doubt of DOUBTS) expect(needs(doubt)).toEqual(['needed', 'needed']);
  });

  test('a mirror is needed until it is turned off or its volume is destroyed', () => {
    const stage = new MirrorStage(3).fast();
    const { writer, holder } = stage.cast();
    const held = { ...stage.files.held(holder)[0]!, isFed: false };
    const need = () => needOf(holder.state.fold.view, statusesAt(holder), holder.peer, held);
    expect(need()).toBe('needed');
    stage.wish(writer, { isOn: false });
    stage.run(10_000);
    expect(need()).toBe('spare');
    stage.do(holder, { type: 'app.destroy', app: stage.id });
    stage.run(1_000);
    expect(need()).toBe('none');
  });

  test('a volume is at risk unless its writer is sound and its mirror is verified', () => {
    const stage = new MirrorStage(3).fast();
    const { writer, witness } = stage.cast();
    const atRisk = (change?: Change) =>
      volumesAtRisk(witness.state.fold.view, statusesAt(witness, change)).length;
    const badPages: Change = ({ dynos }) => ({
      dynos: dynos.map((dyno) => ({ ...dyno, replica: { ...dyno.replica!, fault: 'damaged' } })),
    });
    expect([atRisk(), atRisk(withDisk('full'))]).toEqual([0, 0]);
    expect([...DOUBTS, withDisk('failing'), badPages].map(atRisk)).toEqual([2, 2, 2, 2]);
    stage.wish(writer, { isOn: false });
    stage.run(10_000);
    expect(atRisk()).toBe(0);
    writer.crash('power-off');
    stage.run(30_000);
    expect(atRisk()).toBe(2);
    stage.do(witness, { type: 'app.destroy', app: stage.id });
    stage.run(1_000);
    expect(atRisk()).toBeGreaterThan(0);
    stage.do(witness, { type: 'app.purge', apps: [stage.id] });
    stage.run(1_000);
    expect(atRisk()).toBe(0);
  });

  test('a move whose target lacks the slug stops no dyno, unless staying is no better', () => {
    const stage = new MirrorStage(3).fast();
    const {
      writer: { state },
      witness,
    } = stage.cast();
    const owned = { app: state.fold.view.apps.get(stage.id)!, volume: stage.volumes()[0]! };
    const blobs = blobsToRun(state.fold.view, owned);
    const next = (
      own: Partial<PeerFacts>,
      more: Partial<typeof state> = {},
      attempt = 9,
      isToldToStop = false,
    ) =>
      afterFailedPrefetch(
        { ...state, facts: new Map(), own: { ...state.own, blobs, ...own }, ...more },
        owned,
        { attempt, isToldToStop },
      );
    const facts = new Map([[witness.peer, { ...witness.state.own, blobs }]]);
    expect(next({}, {}, 8)).toBe('retry');
    expect(next({})).toBe('refuse');
    expect(next({}, { draining: true })).toBe('refuse');
    expect(next({ blobs: [] }, { facts })).toBe('refuse');
    expect(next({ blobs: [] })).toBe('move');
    expect(next({ dynos: [] }, {}, 1)).toBe('move');
    expect(next(withDisk('failing')(state.own), {}, 1)).toBe('move');
    expect(next({}, { draining: true }, 1, true)).toBe('move');
  });

  test('a short split changes nothing', () => {
    const stage = new MirrorStage(3).fast();
    const { writer } = stage.cast();
    stage.split([writer]);
    stage.run(12_000);
    stage.heal();
    stage.run(60_000);
    expect([stage.serves(writer), stage.files.losses]).toEqual([true, []]);
  });

  test.each([
    ['recorded that', false],
    ['could not record that', true],
  ])('an old mirror takes over only by command, if the writer %s it fell behind', (_, isFull) => {
    const stage = new MirrorStage(3).fast();
    const { writer, holder } = stage.cast();
    for (const voters of stage.mirrors.voters) voters.full = isFull ? writer : null;
    stage.files.full.add(holder);
    stage.run(isFull ? 110_000 : 65_000);
    writer.crash('power-off');
    stage.run(200_000);
    expect(stage.up(stage.id)).toEqual([]);
    stage.mirrors.voters[0].promote(holder, 'forced');
    stage.until('the holder serves', () => stage.serves(holder), 10_000);
  });

  test('after all lost power, the others wait for the writer', () => {
    const stage = new MirrorStage(3).fast();
    const { writer, holder, witness } = stage.cast();
    for (const peer of stage.peers) peer.crash('power-off');
    for (const peer of [holder, witness]) peer.start();
    stage.run(90_000);
    writer.start();
    stage.untilSafe();
    expect([stage.serves(writer), stage.files.losses]).toEqual([true, []]);
  });

  test('a holder that wins only one of two tied volumes hands it back', () => {
    const stage = new MirrorStage(3).fast();
    const { writer, witness } = stage.cast();
    stage.mirrors.voters[0].full = witness;
    writer.crash('power-off');
    stage.run(60_000);
    expect(stage.volumes().map(({ mirror }) => mirror?.roles?.epoch)).toEqual([1, 3]);
    stage.mirrors.voters[0].full = null;
    writer.start();
    stage.untilSafe();
    expect([stage.serves(writer), stage.files.losses]).toEqual([true, []]);
  });

  test('the last host runs the app again once automatic failover is off', () => {
    const stage = new MirrorStage(3).fast();
    const { writer, holder, witness } = stage.cast();
    for (const peer of [holder, witness]) peer.crash('power-off');
    stage.run(60_000);
    expect(stage.up(stage.id)).toEqual([]);
    stage.wish(writer, { failover: 'manual' });
    stage.run(30_000);
    expect([stage.serves(writer), stage.volumes()[0]?.mirror?.roles?.isInSync]).toEqual([true, false]);
  });

  test.each([true, false])(
    'a holder that stays off is replaced, unless a user named it (named: %s)',
    (isNamed) => {
      const stage = new MirrorStage(3).fast();
      const { writer, holder, witness } = stage.cast();
      if (isNamed) stage.wish(writer, { peer: holder.peer });
      holder.crash('power-off');
      stage.run(11 * 60_000);
      expect(stage.cast().holder.name).toBe((isNamed ? holder : witness).name);
    },
  );

  test('a move to the third host keeps the mirror where it is', () => {
    const stage = new MirrorStage(3).fast();
    const { writer, holder, witness } = stage.cast();
    stage.mirrors.move(writer, witness.peer);
    stage.until('its dynos have stopped', () => writer.state.dynos.size === 0, 40_000);
    stage.until('the third host serves', () => stage.serves(witness), 10_000);
    stage.untilSafe();
    expect([stage.cast().holder.name, stage.files.losses]).toEqual([holder.name, []]);
  });
});

test('holder and witness do not take over while the writer has the majority of five', () => {
  const stage = new MirrorStage(5).fast();
  const { writer, holder, witness } = stage.cast();
  stage.split([holder, witness]);
  stage.run(200_000);
  stage.heal();
  stage.untilSafe();
  expect([stage.serves(writer), stage.files.losses]).toEqual([true, []]);
});

test.each([2, 3])('with %i hosts, a drain loses nothing, and the old folders become the mirrors', (hosts) => {
  const stage = new MirrorStage(hosts);
  const { writer, holder } = stage.cast();
  writer.dispatch({ tag: 'draining', on: true });
  stage.until('the holder serves', () => stage.serves(holder), 10_000);
  stage.untilSafe();
  expect([stage.cast().holder.name, stage.files.losses, stage.files.trash]).toEqual([writer.name, [], []]);
});

describe('bad disks', () => {
  test.each(['full', 'read-only', 'failing', 'hung'] as const)(
    'a volume leaves a disk that is %s, for good',
    (trouble) => {
      const stage = new MirrorStage(3).fast();
      const { writer, holder } = stage.cast();
      writer.setDisk(trouble);
      stage.until('the holder serves', () => stage.serves(holder), 35_000);
      writer.setDisk(null);
      stage.untilSafe();
      expect(stage.serves(holder)).toBe(true);
      if (trouble === 'full' || trouble === 'read-only') expect(stage.files.losses).toEqual([]);
    },
  );

  test.each(['is nearly full', 'is read-only', 'found its copy damaged'])(
    'a volume stays on a full disk if the other host %s',
    (fault) => {
      const stage = new MirrorStage(3).fast();
      const { writer, holder } = stage.cast();
      holder.setDisk(fault === 'is read-only' ? 'read-only' : null, fault === 'is nearly full' ? 150 : 9_000);
      if (fault === 'found its copy damaged') {
        stage.files.mirrors.clear();
        stage.files.full.add(holder);
      }
      writer.setDisk('full');
      stage.run(60_000);
      expect(stage.serves(writer)).toBe(true);
    },
  );

  test.each([0, 90_000])(
    'after a power cut, only a whole mirror replaces a dead writer (lost: %i ms)',
    (lostMs) => {
      const stage = new MirrorStage(3).fast();
      const { holder, witness } = stage.cast();
      stage.run(100_000);
      for (const peer of stage.peers) peer.crash('power-off');
      stage.files.goBack(holder, lostMs);
      for (const key of holder.disk.records.keys())
        if (lostMs > 0 && key.startsWith('votes')) holder.disk.records.delete(key);
      for (const peer of [holder, witness]) peer.start();
      stage.run(170_000);
      expect(stage.up(stage.id)).toEqual([]);
      stage.run(50_000);
      expect(stage.serves(holder)).toBe(lostMs === 0);
    },
  );

  test('a mirror does not take over if the writer went on without both other voters', () => {
    const stage = new MirrorStage(5);
    const { writer, holder, witness } = stage.cast();
    stage.run(10_000);
    for (const peer of [holder, witness]) peer.crash('power-off');
    stage.run(90_000);
    writer.crash('power-off');
    for (const peer of [holder, witness]) peer.start();
    stage.run(240_000);
    expect(stage.up(stage.id)).toEqual([]);
  });

  test.each([
    [0, 'holder'],
    [100_000, 'holder'],
    [200_000, 'writer'],
  ] as const)(
    "if the writer's disk went back and the holder boots %i ms later, the %s serves",
    (lateMs, role) => {
      const stage = new MirrorStage(3).fast();
      const cast = stage.cast();
      stage.run(30_000);
      for (const peer of stage.peers) peer.crash('power-off');
      stage.files.goBack(cast.writer, 10_000);
      for (const peer of [cast.writer, cast.witness]) peer.start();
      stage.run(lateMs);
      cast.holder.start();
      stage.until('it serves', () => stage.serves(cast[role]), 45_000);
      stage.untilSafe();
      expect([stage.serves(cast[role]), stage.files.trash.map(({ isKept }) => isKept)]).toEqual([
        true,
        [true, true],
      ]);
    },
  );

  test('a damaged mirror gives the writer time to return, whose whole files are then kept', () => {
    const stage = new MirrorStage(3).fast();
    const { writer, holder } = stage.cast();
    stage.files.rot(holder);
    stage.until(
      'the damage is found',
      () => stage.files.held(holder).some(({ isDamaged }) => isDamaged),
      20_000,
    );
    writer.crash('power-off');
    stage.run(170_000);
    expect(stage.up(stage.id)).toEqual([]);
    stage.until('the holder serves', () => stage.serves(holder), 50_000);
    writer.start();
    stage.untilSafe();
    stage.files.emptyTrash();
    expect(stage.files.trash.map(({ rotten }) => rotten.size)).toEqual([0, 0]);
  });

  test('a former mirror with the only whole file outlives a restart of the writer', () => {
    const stage = new MirrorStage(3).fast();
    const { writer, holder, witness } = stage.cast();
    stage.files.rot(writer);
    stage.wish(writer, { peer: witness.peer, failover: 'manual' });
    stage.run(40_000);
    stage.files.full.add(witness);
    writer.crash('agent-down');
    writer.start();
    stage.run(20_000);
    expect(stage.files.held(holder)).toHaveLength(2);
  });

  test('a former mirror is used again if it returns before its successor is complete', () => {
    const stage = new MirrorStage(3).fast();
    const { holder, witness } = stage.cast();
    stage.files.full.add(witness);
    holder.crash('power-off');
    stage.run(11 * 60_000);
    holder.start();
    stage.untilSafe();
    expect(stage.cast().holder.name).toBe(holder.name);
  });
});
