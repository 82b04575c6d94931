import { setTimeout as sleep } from 'node:timers/promises';
import { summarize } from '../stats.ts';
import { cpuOf } from '../usage.ts';
import { keepAwake, LOAD_CORE, pin, PROXY_CORE } from './cores.ts';
import { costOf, load, rateOf, residentMB, transfer, type Cost, type Rate } from './measure.ts';
import { fillPool, requestCost } from './request-cost.ts';
import type { Entrance } from './rivals.ts';
import { costRatio } from './slices.ts';
import type { Stage } from './stage.ts';
import { tailLatencies, type Tail } from './tail-latency.ts';
import { inTurns, type Turns } from './turns.ts';
import { doubleCostOf, type DoubleCost } from './two-processes.ts';

/** `ms` is the length of one turn, and `turns` their number in a round's main measurements. */
export type Size = { readonly ms: number; readonly turns: number; readonly bodyMiB: number };
export type RateName = 'keepAlive' | 'forwarded' | 'post' | 'far' | 'fresh' | 'download' | 'upload';

/** Each list has one value per proxy, in the order of `Stage.proxies`, and then the floor's if it has one. */
export type Round = Readonly<Record<RateName, readonly Rate[]>> & {
  readonly tails: readonly Tail[];
  readonly addedUs: readonly number[];
  /** Like `addedUs`, while idle cores may sleep. */
  readonly addedAsleepUs: readonly number[];
  /** Whether the cores were kept awake for all other measurements. */
  readonly isAwake: boolean;
  /** The router's largest growth during a transfer. */
  readonly growthMB: number;
  /** Kith's requests per CPU time ÷ nginx's. */
  readonly slicedKeepAlive: number;
  readonly doubleCost: DoubleCost;
  readonly agentUsPerLine: number;
};

export const FRESH = ['-H', 'Connection: close'];
export const FORWARDED = ['-H', 'X-Forwarded-For: 192.0.2.1'];
/** See wrk.lua. */
const POST = ['-H', 'Content-Type: text/plain'];

/** Measures everything once. `first` rotates the order of the proxies. */
export async function runRound(stage: Stage, { ms, turns, bodyMiB }: Size, first: number): Promise<Round> {
  const { proxies, single } = stage;
  const fewTurns = Math.ceil(turns / 2);
  const rates = async (
    entrances: readonly Entrance[],
    count: number,
    measure: (entrance: Entrance) => Promise<Cost>,
  ): Promise<readonly Rate[]> => (await inTurns(entrances, { first, count }, measure)).map(rateOf);
  const smalls = proxies.map(({ small }) => small);
  const withFloor = [...smalls, stage.floor];
  const addedAsleepUs = await addedLatencies(stage, withFloor, ms / 4, { first, count: fewTurns });
  using awake = keepAwake();
  const keepAlive = await rates(withFloor, turns, (small) => requestCost(stage, small, ms));
  const tails = await tailLatencies(stage, withFloor, ms / 2, { first, count: 3 * turns });
  const forwarded = await rates(smalls, 1, (small) => requestCost(stage, small, ms, FORWARDED));
  const post = await rates(smalls, 1, (small) => requestCost(stage, small, ms, POST));
  const fresh = await rates(withFloor, turns, (small) => requestCost(stage, small, ms, FRESH));
  pin(single.pids, LOAD_CORE);
  const fars = proxies.map((proxy) => proxy.far);
  const far = await rates(fars, fewTurns, async (entrance) => {
    // TLS handshakes take longer than a few bursts.
    for (let count = 0; count < 2; count += 1) await fillPool(stage, entrance);
    return requestCost(stage, entrance, ms);
  });
  pin(single.pids, PROXY_CORE);
  const addedUs = await addedLatencies(stage, withFloor, ms / 4, { first, count: fewTurns });
  const costs = {
    doubleCost: await doubleCostOf(stage, 4 * ms),
    slicedKeepAlive: await costRatio([stage.nginx], [single], 8 * ms),
    agentUsPerLine: await agentCostOf(stage, 4 * ms),
  };
  const beforeMB = residentMB(single);
  let growthMB = 0;
  using _ = setInterval(() => (growthMB = Math.max(growthMB, residentMB(single) - beforeMB)), 50);
  const larges = [...proxies.map(({ large }) => large), stage.bodyFloor];
  const download = await rates(larges, turns, (large) => costOf(large, () => transfer(large, 0, bodyMiB)));
  const upload = await rates(larges, turns, (large) => costOf(large, () => transfer(large, bodyMiB, 0)));
  const latency = { tails, addedUs, addedAsleepUs, isAwake: awake !== null };
  return { keepAlive, forwarded, post, fresh, far, download, upload, growthMB, ...latency, ...costs };
}

async function addedLatencies(
  { dyno }: Stage,
  entrances: readonly Entrance[],
  ms: number,
  turns: Turns,
): Promise<readonly number[]> {
  const latencies = await inTurns(
    [dyno, ...entrances],
    turns,
    async (each) => (await load(each, ms, ['-c1'])).medianUs,
  );
  const [directUs = NaN, ...proxiedUs] = latencies.map((values) => summarize(values).median);
  return proxiedUs.map((us) => us - directUs);
}

async function agentCostOf({ single, home }: Stage, ms: number): Promise<number> {
  const agent = home.child.pid ?? 0;
  const beforeMs = cpuOf(agent);
  const { requests } = await load(single, ms, ['-c64']);
  // Include the last batch.
  await sleep(150);
  return (1_000 * (cpuOf(agent) - beforeMs)) / requests;
}
