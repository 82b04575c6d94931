import type { AppId, ReleaseId } from '../../../src/ids.ts';
import { verdictOf } from '../../../src/hosts/membership/membership.ts';
import { apart, differences, misrouted, unsettled } from '../invariants.ts';
import type { SimPeer } from '../sim-peer.ts';
import { Sim } from '../sim.ts';
import { deployOf } from './shared-ledger.ts';
import { startSettled } from './start-settled.ts';

export type LargeOptions = {
  readonly seed: number;
  readonly peers: number;
  readonly dynos: number;
  /** Virtual time. */
  readonly seconds: number;
};

export type LargeReport = LargeOptions & {
  readonly steps: number;
  readonly starts: number;
  /** Pairs of live peers in which one ever doubted the other. */
  readonly falseVerdicts: number;
  readonly cpuSeconds: { readonly setUp: number; readonly run: number; readonly checks: number };
};

/** Enough for the deploy, and for detecting and replacing the lost host. */
export const SECONDS_MIN = 30;
const DEPLOY_AT_MS = 1_000;
const LOSS_AT_MS = 8_000;
/** The old dynos stand by until the release is live. An agent would judge that, and this run has no such worker. */
const LIVE_AFTER_MS = 15_000;
/** A route table or a view is as large as the cluster, so only this many peers have theirs compared. */
const SAMPLE = 10;

/** Deploys an app in a settled cluster, then cuts the power of a host. Throws if an invariant is broken. */
export function playLarge(options: LargeOptions): LargeReport {
  const sim = new Sim({ seed: options.seed, peers: options.peers, kinds: [] });
  const lost = sim.random.pick(sim.peers.slice(1)) as SimPeer;
  const live = sim.peers.filter((peer) => peer !== lost);
  const setUp = cpuSecondsOf(() => startSettled(sim, options.dynos));
  sim.clock.after(DEPLOY_AT_MS, () => deploy(sim, live[0] as SimPeer));
  sim.clock.after(LOSS_AT_MS, () => lost.crash('power-off'));
  const run = cpuSecondsOf(() => sim.run(options.seconds * 1_000));
  const checks = cpuSecondsOf(() => check(sim, live, lost));
  const total = (count: (peer: SimPeer) => number): number =>
    sim.peers.reduce((sum, peer) => sum + count(peer), 0);
  return {
    ...options,
    steps: total(({ steps }) => steps),
    starts: total(({ runtime }) => runtime.starts),
    falseVerdicts: total((peer) => (peer === lost ? 0 : misjudged(peer, lost))),
    cpuSeconds: { setUp, run, checks },
  };
}

/** Only the building peer has the new slug. */
function deploy({ random, workload, clock }: Sim, at: SimPeer): void {
  const command = deployOf(random.pick([...at.state.fold.view.names.values()]) as AppId, 'second');
  const context = { user: 'kith', request: null };
  at.disk.blobs.add(command.slug.id);
  at.dispatch({ tag: 'blobs', held: [...at.disk.blobs].sort() });
  workload.asked.set('deploy', { id: 'deploy', command, at, run: at.run, result: null });
  at.dispatch({ tag: 'command', id: 'deploy', command, context });
  clock.after(LIVE_AFTER_MS, () => {
    const { app } = command;
    const release = at.state.fold.view.apps.get(app)?.current as ReleaseId;
    const live = {
      type: 'release.outcome',
      app,
      release,
      launch: { isCanary: false, failure: null },
    } as const;
    workload.asked.set('live', { id: 'live', command: live, at, run: at.run, result: null });
    at.dispatch({ tag: 'command', id: 'live', command: live, context });
  });
}

function check({ workload, provider }: Sim, live: readonly SimPeer[], lost: SimPeer): void {
  const sample = live.filter((_, i) => i % Math.ceil(live.length / SAMPLE) === 0);
  const unaware = live.filter(({ state }) => verdictOf(state.membership, lost.peer) !== 'down');
  const problems = [
    ...(workload.acknowledged().length === 0 ? ['the deploy failed'] : []),
    ...unaware.map(({ name }) => `${name} does not see ${lost.name} as down`),
    ...unsettled(live, workload, provider),
    ...apart(live, sample),
    ...misrouted(live, sample),
    ...differences(sample),
  ];
  if (problems.length > 0) throw new Error(problems.join('; ').slice(0, 1_000));
}

function misjudged({ state }: SimPeer, lost: SimPeer): number {
  return [...state.membership.members.values()].filter(
    ({ peer, verdictAt }) => peer !== lost.peer && verdictAt > 0,
  ).length;
}

function cpuSecondsOf(run: () => void): number {
  const before = process.cpuUsage();
  run();
  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1e6;
}
