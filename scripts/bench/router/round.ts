import { summarize } from '../stats.ts';
import { keepAwake, LOAD_CORE, pin, PROXY_CORE } from './cores.ts';
import { load, rateOf, type Cost, type Rate } from './measure.ts';
import { fillPool, requestCost } from './request-cost.ts';
import type { Entrance } from './rivals.ts';
import type { Stage } from './stage.ts';
import { tailLatencies } from './tail-latency.ts';
import { inTurns, type Turns } from './turns.ts';

/** `ms` is the length of one turn, and `turns` their number in a round's main measurements. */
export type Size = { readonly ms: number; readonly turns: number };
export type RateName = 'keepAlive' | 'far' | 'fresh';

/** Each list has one value per proxy, in the order of `Stage.proxies`. */
export type Round = Readonly<Record<RateName, readonly Rate[]>> & {
  readonly p99Us: readonly number[];
  readonly addedUs: readonly number[];
  /** Like `addedUs`, while idle cores may sleep. */
  readonly addedAsleepUs: readonly number[];
  /** Whether the cores were kept awake for all other measurements. */
  readonly isAwake: boolean;
};

export const FRESH = ['-H', 'Connection: close'];

/** Measures everything once. `first` rotates the order of the proxies. */
export async function runRound(stage: Stage, { ms, turns }: Size, first: number): Promise<Round> {
  const { proxies, single } = stage;
  const fewTurns = Math.ceil(turns / 2);
  const rates = async (
    entrances: readonly Entrance[],
    count: number,
    measure: (entrance: Entrance) => Promise<Cost>,
  ): Promise<readonly Rate[]> => (await inTurns(entrances, { first, count }, measure)).map(rateOf);
  const smalls = proxies.map(({ small }) => small);
  const addedAsleepUs = await addedLatencies(stage, smalls, ms / 4, { first, count: fewTurns });
  using awake = keepAwake();
  const keepAlive = await rates(smalls, turns, (small) => requestCost(stage, small, ms));
  const p99Us = await tailLatencies(stage, smalls, ms / 2, { first, count: 3 * turns });
  const fresh = await rates(smalls, turns, (small) => requestCost(stage, small, ms, FRESH));
  pin(single.pids, LOAD_CORE);
  const fars = proxies.map((proxy) => proxy.far);
  const far = await rates(fars, fewTurns, async (entrance) => {
    // TLS handshakes take longer than a few bursts.
    for (let count = 0; count < 2; count += 1) await fillPool(stage, entrance);
    return requestCost(stage, entrance, ms);
  });
  pin(single.pids, PROXY_CORE);
  const addedUs = await addedLatencies(stage, smalls, ms / 4, { first, count: fewTurns });
  const latency = { p99Us, addedUs, addedAsleepUs, isAwake: awake !== null };
  return { keepAlive, fresh, far, ...latency };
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
