import { MirrorStage } from './mirror-stage.ts';
import { DRIFT, restartAgents } from './singleton-stage.ts';

const ROUNDS = 6;

/**
 * Parts the writer of two tied volumes from its voters, and strikes again as the pledges end. The stage throws if two
 * hosts write. Returns the number of takeovers.
 */
export function playPledges(seed: number): number {
  const stage = new MirrorStage(seed % 5 === 0 ? 4 : 3, seed).fast();
  const { random } = stage.sim;
  let takeovers = 0;
  for (let round = 0; round < ROUNDS; round += 1) {
    const cast = stage.cast();
    const imaged = random.pick(stage.peers) ?? cast.writer;
    const restore = imaged.disk.backup();
    for (const voters of stage.mirrors.voters) voters.loss = random.pick([0, 0, 0.3]) ?? 0;
    for (const peer of stage.peers) {
      peer.runtime.guards.drift(peer === cast.writer ? 1 - DRIFT : 1 + DRIFT);
      peer.diskDelayMs = random.pick([1, 1, 1_500]) ?? 1;
    }
    if (random.chance(0.5)) strike(stage, cast);
    stage.run(random.between(0, 8_000));
    if (random.chance(0.8)) stage.split([cast.writer]);
    for (const ms of [random.between(0, 24_000), random.between(0, 12_000), random.between(0, 6_000)]) {
      stage.run(ms);
      if (random.chance(0.5)) strike(stage, cast);
    }
    stage.run(30_000);
    for (const peer of stage.peers) peer.start();
    stage.repair();
    stage.run(15_000);
    if (stage.cast().writer !== cast.writer) takeovers += 1;
    if (seed % 3 === 0) stage.restoreDisk(imaged, restore);
    for (const peer of stage.peers) peer.diskDelayMs = 1;
    stage.untilSafe(1_800_000);
  }
  return takeovers;
}

function strike(stage: MirrorStage, cast: ReturnType<MirrorStage['cast']>): void {
  const { random, network } = stage.sim;
  const { writer, holder, witness } = cast;
  const host = random.pick([writer, holder, witness]) ?? writer;
  const voter = random.pick([holder, witness]) ?? holder;
  const blows: readonly (() => unknown)[] = [
    () => restartAgents([host]),
    () => restartAgents([holder, witness]),
    () => writer.crash('agent-down'),
    () => host.stall(random.between(1_000, 35_000)),
    () => writer.suspend(random.between(1_000, 35_000)),
    () => writer.setDisk(random.pick(['full', 'failing', 'hung'] as const) ?? null),
    () => network.cut(voter.peer, host.peer),
    () => {
      stage.heal();
      stage.split([voter]);
    },
    () => {
      stage.close(host, 'restart');
      host.start();
    },
  ];
  random.pick(blows)?.();
}
