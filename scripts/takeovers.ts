/* Prints how long a simulated host takes to be down, and how long its database's writes pause. Usage: [SEEDS] */
import { verdictOf } from '../src/hosts/membership/membership.ts';
import { FailoverStage } from '../test/sim/failover-stage.ts';
import type { SimPeer } from '../test/sim/sim-peer.ts';

const FAULT_MS = 12_000;
const FAULTS: Readonly<Record<string, (stage: FailoverStage, host: SimPeer) => void>> = {
  'power cut': (_, host) => host.crash('power-off'),
  'frozen host': (stage, host) => stage.freeze(host, FAULT_MS),
  'hung disk': (stage, host) => {
    host.stall(FAULT_MS, 'on');
    stage.servers.unwritable.add(host);
  },
  'stalled agent': (_, host) => host.stall(FAULT_MS, 'serving'),
};

function meanOf(timesMs: readonly number[]): string {
  const mean = timesMs.reduce((sum, ms) => sum + ms) / timesMs.length;
  return mean === Infinity ? 'never' : `${(mean / 1_000).toFixed(1)} s`;
}

for (const [name, strike] of Object.entries(FAULTS)) {
  const runs = Array.from({ length: Number(process.argv[2] ?? 6) }, (_, index) => {
    const stage = new FailoverStage(3, index + 1);
    const { primary, follower } = stage.cast();
    strike(stage, primary);
    let [downMs, pauseMs] = [Infinity, 0];
    for (let ms = 100; ms < FAULT_MS; ms += 100) {
      pauseMs = Math.max(pauseMs, stage.pauseIn(100));
      if (verdictOf(follower.state.membership, primary.peer) === 'down') downMs = Math.min(downMs, ms);
    }
    return { downMs, pauseMs };
  });
  const [down, pause] = [
    meanOf(runs.map(({ downMs }) => downMs)),
    meanOf(runs.map(({ pauseMs }) => pauseMs)),
  ];
  console.log(`${name}: down ${down}, writes pause ${pause}`);
}
