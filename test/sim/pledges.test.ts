import { describe, expect, test, vi } from 'vitest';
import type { PeerMessage } from '../../src/peer/messages.ts';
import { MirrorStage } from './mirror-stage.ts';
import { playPledges } from './pledge-faults.ts';
import { restartAgents } from './singleton-stage.ts';
import { restoreApp } from '../ledger/builders.ts';
import { leaseEndOf } from '../../src/peer/leases/volume-terms.ts';

const SEEDS = Array.from({ length: Number(process.env['KITH_SIM_SEEDS'] ?? 4) }, (_, i) => i + 1);

type Cast = ReturnType<MirrorStage['cast']>;
type Row = readonly [string, (stage: MirrorStage, cast: Cast) => void];

function house(): Cast & { readonly stage: MirrorStage } {
  const stage = new MirrorStage(3);
  return { stage, ...stage.cast() };
}

const waits = (stage: MirrorStage) => stage.volumes().map(({ mirror }) => mirror?.roles?.waitMs);

test.each(SEEDS)('dynos run on one copy at a time under the faults of seed %i', (seed) => {
  expect(() => playPledges(seed)).not.toThrow();
});

describe('with the defaults, no dyno restarts and no write is lost', () => {
  test.each<Row>([
    ['if the agent is away for three minutes', (_, { writer }) => writer.crash('agent-down')],
    ['if the switch is off for three minutes', (stage) => stage.peers.forEach((peer) => stage.split([peer]))],
    ['if the host is cut off for three minutes', (stage, { writer }) => stage.split([writer])],
    ['if the host sleeps for three minutes', (_, { writer }) => writer.suspend(180_000)],
    ['if the disk hangs for three minutes', (_, { writer }) => writer.setDisk('hung')],
    [
      'if a reload takes ten minutes',
      (stage, { writer }) => {
        stage.close(writer, 'restart');
        stage.run(420_000);
      },
    ],
    [
      'if the others die a minute apart',
      (stage, { holder, witness }) => {
        witness.crash('power-off');
        stage.run(60_000);
        holder.crash('power-off');
        stage.run(180_000);
      },
    ],
    [
      'if the mode changes',
      (stage, { writer }) => {
        for (const wish of [{ failover: 'manual' }, {}, { isOn: false }, {}] as const) {
          stage.wish(writer, wish);
          stage.run(15_000);
        }
        restartAgents([writer]);
      },
    ],
  ])('%s', (_, happen) => {
    const { stage, ...cast } = house();
    const starts = stage.starts();
    happen(stage, cast);
    stage.run(180_000);
    stage.repair();
    for (const peer of stage.peers) peer.start();
    stage.untilSafe();
    expect([stage.serves(cast.writer), stage.starts(), stage.files.losses]).toEqual([true, starts, []]);
  });
});

test('a writer that stays cut off stops after 250 s, and its copy takes over after 300 s, as announced', () => {
  const { stage, writer, holder } = house();
  stage.split([writer]);
  stage.run(230_000);
  expect(stage.serves(writer)).toBe(true);
  stage.run(21_000);
  expect(stage.up(stage.id)).toEqual([]);
  expect(writer.state.unplaced[0]?.reason).toContain('--failover manual -a notes');
  const saidMs = Number(stage.mirrors.voters[0].stateAt(holder)?.waits);
  const tookMs = stage.until('the holder serves', () => stage.serves(holder), 55_000);
  expect(Math.abs(tookMs - saidMs)).toBeLessThan(5_000);
});

test('the simulator finds two writers if a guard is late', () => {
  const { stage, writer } = house();
  writer.runtime.guards.lateMs = 90_000;
  stage.split([writer]);
  writer.crash('agent-down');
  expect(() => stage.run(330_000)).toThrow('two copies');
});

test('the last host runs and reboots alone after the others have shut down', () => {
  const { stage, writer, holder, witness } = house();
  for (const peer of [witness, holder]) stage.close(peer, 'shutdown');
  stage.run(400_000);
  expect(stage.serves(writer)).toBe(true);
  writer.crash('power-off');
  writer.start();
  stage.until('it serves', () => stage.serves(writer), 25_000);
});

test('after a power cut, the writer starts as soon as one other voter is up', () => {
  const { stage, writer, witness } = house();
  for (const peer of stage.peers) peer.crash('power-off');
  writer.start();
  stage.run(60_000);
  expect(stage.up(stage.id)).toEqual([]);
  witness.start();
  stage.until('it serves', () => stage.serves(writer), 15_000);
});

test('nothing is taken over when the switch returns after a long time', () => {
  const { stage, writer } = house();
  for (const peer of stage.peers) stage.split([peer]);
  stage.run(400_000);
  stage.heal();
  stage.split([writer]);
  stage.run(30_000);
  stage.heal();
  stage.untilSafe();
  expect([stage.serves(writer), stage.files.losses]).toEqual([true, []]);
});

describe('a fast volume', () => {
  test('stays with a host whose router answers, until that host dies', () => {
    const { stage, writer, holder } = house();
    stage.fast();
    writer.crash('agent-down');
    stage.run(100_000);
    expect(stage.mirrors.voters[0].stateAt(holder)?.waits).toBe('agent');
    writer.crash('power-off');
    stage.until('the holder serves', () => stage.serves(holder), 200_000);
  });

  test('waits five minutes if its copy was far behind', () => {
    const { stage, writer, holder } = house();
    stage.fast().files.full.add(holder);
    stage.run(20_000);
    writer.crash('power-off');
    expect(stage.until('the holder serves', () => stage.serves(holder), 310_000)).toBeGreaterThan(280_000);
  });

  test('stays with a writer that returns while a restarted witness holds up the claim', () => {
    const { stage, writer, holder, witness } = house();
    stage.fast().split([writer]);
    stage.run(20_000);
    restartAgents([witness]);
    stage.run(15_000);
    expect(stage.mirrors.voters[0].stateAt(holder)?.votes.accepted).not.toBeNull();
    stage.heal();
    stage.run(60_000);
    expect([stage.serves(writer), stage.files.losses]).toEqual([true, []]);
    expect(stage.mirrors.voters[0].stateAt(holder)?.votes.accepted).toBeNull();
  });
});

describe('the copy takes over from a host that dies', () => {
  test.each<Row>([
    ['after its disk has hung', (_, { writer }) => writer.setDisk('hung')],
    ['during its last round', (_, { writer }) => writer.setDisk('failing')],
    ['after it was back for a moment', (_, { writer }) => writer.crash('power-off')],
  ])('%s', (_, happen) => {
    const { stage, ...cast } = house();
    stage.files.full.add(cast.holder);
    happen(stage, cast);
    stage.run(150_000);
    cast.writer.start();
    stage.run(5_000);
    cast.writer.crash('power-off');
    expect(() => stage.until('it serves', () => stage.serves(cast.holder), 310_000)).not.toThrow();
  });
});

test('a holder that shuts down during the last round hands the volume back', () => {
  const { stage, writer, holder } = house();
  stage.files.full.add(holder);
  writer.setDisk('full');
  stage.run(60_000);
  stage.close(holder, 'shutdown');
  writer.setDisk(null);
  stage.run(20_000);
  expect(stage.serves(writer)).toBe(true);
});

test('no copy replaces a host that was cut off while it shut down', () => {
  const { stage, writer } = house();
  for (const voters of stage.fast().mirrors.voters) voters.full = writer;
  writer.dispatch({ tag: 'closing', why: 'shutdown' });
  stage.run(1_000);
  writer.crash('power-off');
  stage.run(60_000);
  expect(stage.cast().writer.name).toBe(writer.name);
});

test('failover does not begin while a guard without an end has lost its file', () => {
  const { stage, writer } = house();
  stage.wish(writer, { failover: 'manual' });
  stage.untilSafe();
  using _ = vi.spyOn(writer.runtime.guards, 'endOf').mockReturnValue(0);
  stage.wish(writer, {});
  stage.run(20_000);
  expect(stage.volumes()[0]?.mirror?.roles?.isInSync).toBe(false);
});

test('a full disk hands over only after its last round, however late that is', () => {
  const { stage, writer, holder } = house();
  stage.files.full.add(holder);
  stage.run(10_000);
  writer.setDisk('full');
  stage.run(200_000);
  stage.files.full.clear();
  stage.until('the holder serves', () => stage.serves(holder), 15_000);
  stage.run(1_000);
  expect(stage.files.losses).toEqual([]);
});

test.each([1, 2, 3])(
  'a writer that boots from an image made out of sync starts no dyno beside its successor (%i)',
  (seed) => {
    const stage = new MirrorStage(3, seed).fast();
    const { writer, holder } = stage.cast();
    stage.close(writer, 'restart');
    const restore = writer.disk.backup();
    writer.start();
    stage.untilSafe();
    writer.crash('power-off');
    stage.until('the holder serves', () => stage.serves(holder), 40_000);
    const starts = stage.starts(writer);
    stage.restoreDisk(writer, restore);
    stage.run(30_000);
    expect(stage.starts(writer)).toBe(starts);
  },
);

describe('under stored roles without a wait', () => {
  function dropWaits(stage: MirrorStage, hosts: readonly Cast['writer'][]): void {
    for (const { id: volume, mirror } of stage.volumes()) {
      const { waitMs: _, ...roles } = { ...mirror!.roles!, version: mirror!.roles!.version + 1 };
      for (const at of hosts)
        stage.do(at, { type: 'volume.mirror-roles', app: stage.id, volume, base: mirror!.base, roles });
    }
  }

  test('the writer gets new roles, no dyno restarts, and failover returns', () => {
    const { stage, writer, holder } = house();
    const starts = stage.starts();
    dropWaits(stage, [writer]);
    restartAgents(stage.peers);
    stage.run(30_000);
    expect([waits(stage), stage.starts()]).toEqual([[300_000, 300_000], starts]);
    stage.files.full.add(holder);
    writer.crash('power-off');
    stage.until('the holder serves', () => stage.serves(holder), 330_000);
  });

  test('a writer that is cut off stops, and its copy does not take over', () => {
    const { stage, writer, holder } = house();
    stage.split([writer]);
    dropWaits(stage, [writer, holder]);
    stage.run(600_000);
    expect([waits(stage), stage.serves(writer), stage.serves(holder)]).toEqual([
      [undefined, undefined],
      false,
      false,
    ]);
    stage.heal();
    stage.untilSafe();
    expect([waits(stage), stage.serves(writer)]).toEqual([[300_000, 300_000], true]);
  });
});

test('idle volumes share one key, and a voter that does not answer it gets the full list', () => {
  const { stage, witness } = house();
  stage.run(60_000);
  const send = vi.spyOn(stage.sim.network, 'send');
  const sizes = () => {
    send.mockClear();
    stage.run(30_000);
    const sent = send.mock.calls.map(([, , message]) => message as PeerMessage);
    return new Set(sent.flatMap((message) => (message.t === 'pledge-ask' ? message.keys.length : [])));
  };
  expect(sizes()).toEqual(new Set([1]));
  Object.assign(witness.state, { pledges: new Map([...witness.state.pledges].slice(1)) });
  expect(sizes()).toEqual(new Set([1, 2]));
});

describe('a destroyed app', () => {
  test.each([100, 120_000])('runs and is protected again if it is restored after %i ms', (ms) => {
    const { stage, writer, witness } = house();
    stage.do(witness, { type: 'app.destroy', app: stage.id });
    stage.run(ms);
    stage.do(witness, restoreApp(stage.app(witness, stage.id)));
    stage.run(5_000);
    stage.untilSafe();
    expect(stage.serves(writer)).toBe(true);
  });

  test('gives its writer no endless lease, because the other side may restore it and fail over', () => {
    const { stage, writer, holder, witness } = house();
    const { id: volume, place } = stage.fast().volumes()[0]!;
    stage.do(writer, { type: 'app.destroy', app: stage.id });
    stage.until('the others know', () => stage.app(witness, stage.id).destroyed, 5_000);
    expect(leaseEndOf(writer.state, { volume, copy: place.copy })).toBe(-Infinity);
    stage.split([writer]);
    stage.do(witness, restoreApp(stage.app(witness, stage.id)));
    stage.until('the mirror serves', () => stage.serves(holder), 180_000);
    stage.heal();
    stage.untilSafe();
  });

  test('returns from its mirror if its host was already dead', () => {
    const { stage, writer, holder } = house();
    writer.crash('power-off');
    stage.run(20_000);
    stage.do(holder, { type: 'app.destroy', app: stage.id });
    stage.run(120_000);
    stage.do(holder, restoreApp(stage.app(holder, stage.id)));
    stage.until('the mirror serves', () => stage.serves(holder), 600_000);
    expect(stage.volumes()[0]?.hold).toBeNull();
  });
});
