import { describe, expect, test } from 'vitest';
import { REST_MS } from '../../src/data/live-copies/plan-feeds.ts';
import { MirrorStage } from './mirror-stage.ts';
import { JOURNAL_FAULTS } from './sim-mirror-files.ts';

const SEEDS = Array.from({ length: Number(process.env['KITH_SIM_SEEDS'] ?? 2) }, (_, i) => i + 1);
/** A holder that has restarted gives the writer three minutes to boot. */
const TAKEOVER_MS = 230_000;

function withBacklog(volumeCount: number, seed = 1): MirrorStage {
  const stage = new MirrorStage(3, seed, [], volumeCount).fast();
  const hasBacklog = () => stage.files.journals(stage.cast().holder).every(({ dueCount }) => dueCount > 3);
  stage.until('rounds wait in the journals', hasBacklog, 60_000);
  return stage;
}

test.each(SEEDS)('a copy takes over only as one whole, confirmed instant, with seed %i', (seed) => {
  const stage = withBacklog(1 + (seed % 2), seed);
  const { random } = stage.sim;
  for (let blow = 0; blow < 3; blow += 1) {
    const { writer, holder } = stage.cast();
    stage.files.traps.set(holder, random.pick(JOURNAL_FAULTS)!);
    stage.run(random.between(0, 2 * REST_MS));
    if (random.chance(0.4))
      random
        .pick(stage.files.journals(holder))
        ?.damage(random.int(-2, 0), random.chance(0.5) ? 'head' : 'data');
    if (random.chance(0.2)) stage.mirrors.move(writer, holder.peer);
    else if (random.chance(0.3)) stage.split([writer]);
    else writer.crash('power-off');
    stage.run(random.pick([0, 35_000])!);
    holder.start();
    holder.setDisk(null);
    stage.run(random.pick([35_000, TAKEOVER_MS])!);
    stage.repair();
    for (const peer of stage.peers) peer.start();
    stage.run(20_000);
    stage.untilSafe(300_000);
    stage.run(20_000);
  }
  expect(() => stage.files.emptyTrash()).not.toThrow();
});

describe.each([1, 2])('with %i volumes', (volumeCount) => {
  test.each(JOURNAL_FAULTS)('the copy has all confirmed rounds after a %s', (fault) => {
    const stage = withBacklog(volumeCount);
    const { writer, holder } = stage.cast();
    stage.files.traps.set(holder, fault);
    stage.run(REST_MS);
    writer.crash('power-off');
    stage.until('the fault strikes', () => stage.files.traps.size === 0, 40_000);
    stage.run(40_000);
    expect(stage.up(stage.id)).toEqual([]);
    holder.start();
    holder.setDisk(null);
    stage.until('the holder serves', () => stage.serves(holder), TAKEOVER_MS);
    stage.run(1_000);
    expect(stage.files.losses[0]?.ms ?? 0).toBeLessThanOrEqual(2 * REST_MS);
  });

  test('a damaged journal leaves the app with its writer', () => {
    const stage = withBacklog(volumeCount);
    const { writer, holder } = stage.cast();
    stage.files.journals(holder).at(-1)?.damage(1, 'data');
    writer.crash('power-off');
    stage.run(60_000);
    expect(stage.up(stage.id)).toEqual([]);
    writer.start();
    stage.untilSafe();
    expect([stage.serves(writer), stage.files.losses]).toEqual([true, []]);
  });
});

test.each([
  ['passes for a torn write', false],
  ['ends the copy once that round has touched the files', true],
])('after a power cut, damage in the last round %s', (_, wasApplying) => {
  const stage = withBacklog(1);
  const { writer, holder } = stage.cast();
  const journal = stage.files.journals(holder)[0]!;
  if (wasApplying) journal.apply(true);
  for (const peer of [writer, holder]) peer.crash('power-off');
  journal.damage(-1, 'data');
  holder.start();
  stage.run(TAKEOVER_MS);
  expect(stage.serves(holder)).toBe(!wasApplying);
});
