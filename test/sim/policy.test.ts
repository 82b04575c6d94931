import { expect, test } from 'vitest';
import { activeBackupSchedules } from '../../src/ledger/backups/backup-duties.ts';
import { DEFAULT_POLICY, POLICY_OFF, policyOf } from '../../src/ledger/protection/policy.ts';
import { failsOver, mirrorOf } from '../../src/ledger/volumes/holders.ts';
import { MirrorStage, strike } from './mirror-stage.ts';
import { admit } from './strikes-members.ts';

const SEEDS = Array.from({ length: Number(process.env['KITH_SIM_SEEDS'] ?? 3) }, (_, i) => i + 1);
const NO_FAILOVER = { ...DEFAULT_POLICY, hasFailover: false };
/** After this time, the policy may restart a dyno. */
const SETTLE_MS = 60_000;

/** The data gets what the policy says, and then nothing more is written. */
function expectRest(stage: MirrorStage): void {
  const policy = stage.policy();
  const counts = () => [policy.commands, stage.starts(), ...stage.peers.map(({ disk }) => disk.ids().length)];
  for (let minute = 0, before = ''; before !== counts().join() || !policy.hasConverged(); minute += 1) {
    if (minute === 15) throw new Error('The policy does not converge');
    before = counts().join();
    stage.run(SETTLE_MS);
  }
  const { view } = stage.peer(0).state.fold;
  const { hasCopies, hasFailover, hasBackups } = policyOf(view);
  // Without automatic failover, a newer copy waits for a user, and the policy leaves it alone.
  const awaitsUser = stage
    .volumes()
    .some((each) => !failsOver(each) && stage.files.isAhead(stage.cast().writer, `${mirrorOf(each)?.copy}`));
  if (hasCopies && !awaitsUser) stage.untilSafe(660_000);
  for (const volume of awaitsUser ? [] : stage.volumes())
    expect([volume.mirror?.isOn, failsOver(volume)]).toEqual([hasCopies, hasFailover]);
  expect(activeBackupSchedules(view)).toHaveLength(hasBackups ? stage.volumes().length : 0);
  const before = counts();
  stage.run(2 * SETTLE_MS);
  expect([counts(), stage.serves(stage.cast().writer)]).toEqual([before, true]);
}

test.each(SEEDS)('keeps one writer and all newer copies, and comes to rest, with seed %i', (seed) => {
  const stage = new MirrorStage(3 + (seed % 3), seed, ['join'], 1 + (seed % 2));
  const { random, faults } = stage.sim;
  const anyHost = () => random.pick(stage.sim.members())!;
  const change = () => {
    stage.policy().set(anyHost(), random.pick([DEFAULT_POLICY, DEFAULT_POLICY, NO_FAILOVER, POLICY_OFF])!);
    // Races are likeliest before a split is noticed, and when the holder claims.
    stage.run(random.pick([0, random.between(0, 400), random.between(0, 3_000), 24_000])!);
  };
  const goBack = () => {
    const { writer } = stage.cast();
    writer.crash('power-off');
    stage.files.goBack(writer, 20_000);
    writer.start();
  };
  const blows = [
    () => stage.split([stage.cast().writer]),
    () => stage.split([anyHost()]),
    () => anyHost().crash('power-off'),
    // The other seeds keep the bound on lost writes.
    seed % 4 === 3 ? goBack : () => strike(stage),
  ];
  faults.run(100_000);
  for (let blow = 0; blow < 4; blow += 1) {
    stage.run(random.pick([5_000, 1.5 * SETTLE_MS, 1.5 * SETTLE_MS])!);
    if (random.chance(0.5)) change();
    random.pick(blows)!();
    change();
    change();
    stage.run(random.pick([0, 45_000])!);
    stage.repair();
    for (const peer of stage.sim.members()) peer.start();
    if (random.chance(0.6)) stage.policy().set(anyHost(), DEFAULT_POLICY);
  }
  faults.end();
  for (const peer of stage.peers) if (peer.standing === 'stranger') admit(stage.peer(0), peer);
  expectRest(stage);
  stage.files.emptyTrash();
});

test('failover begins when the third host joins', () => {
  const stage = new MirrorStage(3, 1, ['join']);
  expect(stage.volumes().map(failsOver)).toEqual([false, false]);
  admit(stage.peer(0), stage.peer(2));
  expectRest(stage);
});

/** Three hosts with settled dynos. The policy runs either on the writer or on another host. */
function settled(doesWriterPlan: boolean): MirrorStage {
  const stage = new MirrorStage(3).fast();
  const to = stage.peers.find(
    ({ duties }) => duties.some(({ kind }) => kind === 'protection') === doesWriterPlan,
  )!;
  stage.mirrors.move(stage.cast().writer, to.peer);
  stage.run(1.5 * SETTLE_MS);
  expect(stage.serves(to)).toBe(true);
  return stage;
}

test.each([
  ['the policy', POLICY_OFF],
  ['failover', NO_FAILOVER],
])('a writer that was just cut off keeps its leases when %s is turned off there', (_, policy) => {
  const stage = settled(true);
  const { writer, holder } = stage.cast();
  stage.split([writer]);
  stage.policy().set(writer, policy);
  stage.until('the holder serves', () => stage.serves(holder), 60_000);
  stage.heal();
  expectRest(stage);
});

test('failover does not begin again behind a writer that was cut off as failover ended', () => {
  const stage = settled(false);
  const { writer, holder } = stage.cast();
  for (const voters of stage.mirrors.voters) voters.full = writer;
  stage.policy().set(holder, NO_FAILOVER);
  while (stage.volumes(writer).some(failsOver) && stage.sim.clock.now < 600_000) stage.run(0.1);
  stage.split([writer]);
  stage.policy().set(holder, DEFAULT_POLICY);
  stage.run(60_000);
  expect(stage.serves(holder)).toBe(false);
  stage.repair();
  expectRest(stage);
});

test.each([
  ['before it is on again', false],
  ['before its dynos have leases again', true],
])('a user turns failover off and on, and no copy replaces a writer that is cut off %s', (_, hearsBoth) => {
  const stage = new MirrorStage(3);
  const { writer, holder } = stage.cast();
  // The vote to leave sync is late.
  for (const voters of stage.mirrors.voters) voters.loss = 1;
  stage.wish(holder, { failover: 'manual' });
  stage.run(4_000);
  if (hearsBoth) {
    stage.wish(holder, { failover: 'auto' });
    for (let ms = 0; ms < 1_000 && !stage.volumes(writer).every(failsOver); ms += 1) stage.run(1);
  }
  stage.split([writer]);
  for (const voters of stage.mirrors.voters) voters.loss = 0;
  stage.wish(holder, { failover: 'auto' });
  stage.run(60_000);
  expect(stage.serves(holder)).toBe(false);
  stage.heal();
  stage.run(10_000);
  stage.untilSafe();
  writer.crash('power-off');
  stage.until('the holder serves', () => stage.serves(holder), 60_000);
});

test('turning the policy off keeps a newer copy, even while the writer cannot compare itself with it', () => {
  const stage = new MirrorStage(2);
  const { writer, holder } = stage.cast();
  stage.run(30_000);
  writer.crash('power-off');
  stage.files.goBack(writer, 20_000);
  writer.start();
  stage.run(15_000);
  stage.policy().set(writer, POLICY_OFF);
  stage.run(40_000);
  expect(stage.files.held(holder)).toHaveLength(2);
  holder.crash('power-off');
  stage.run(60_000);
  holder.start();
  stage.run(30_000);
  expect(stage.files.trash.map(({ isKept }) => isKept)).toEqual([true, true]);
});
