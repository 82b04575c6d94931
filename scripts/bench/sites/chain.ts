import { setTimeout as sleep } from 'node:timers/promises';
import { Semaphore } from '../../../agent/lib/waiting/semaphore.ts';
import type { AgentProcess } from '../../lib/agent-process.ts';
import { kith, must } from '../../lib/kith.ts';
import { portOf } from '../bench-app.ts';
import { BenchCluster, waitFor } from '../cluster.ts';
import { cpuOf, usageOf } from '../usage.ts';
import { openSharedDownload } from './shared-download.ts';
import { Shop } from './shop.ts';
import { inviteSite, Till, WITHIN_MS } from './till.ts';
import { IDLE_MS, megabytesPerMonth, startMeter } from './wire-meter.ts';

const SETTLE_MS = 3_000;
const CONNECTS_AT_ONCE = 50;

export type Sample = { readonly cpuMs: number; readonly memoryMiB: number; readonly siteBytes: number };
export type ChainCosts = {
  readonly sites: number;
  readonly joinCpuMs: number;
  readonly rollouts: readonly Sample[];
  readonly listCpuMs: readonly number[];
  readonly reconnectCpuMs: readonly number[];
  readonly idle: readonly (Sample & { readonly siteMB: number })[];
};

/** Grows one office through the sizes. */
export async function measureChain(
  sizes: readonly number[],
  appBytes: number,
  samples: number,
): Promise<readonly ChainCosts[]> {
  await using cluster = await BenchCluster.start(['office']);
  const office = cluster.agents[0] as AgentProcess;
  const [pid, port] = [office.child.pid as number, portOf(office.ready.api)];
  const till = await Till.create(office, appBytes);
  const download = await openSharedDownload(cluster.dir);
  const sites: Shop[] = [];

  const cpuMsOf = async (work: () => Promise<unknown>): Promise<number> => {
    const before = cpuOf(pid);
    await work();
    return cpuOf(pid) - before;
  };
  const sampleOf = async (work: () => Promise<unknown>): Promise<Sample> => {
    const meter = startMeter(port);
    const cpuMs = await cpuMsOf(work);
    return { cpuMs, memoryMiB: usageOf(pid).pssKiB / 1_024, siteBytes: meter() / sites.length };
  };
  const repeat = <T>(work: () => Promise<T>): Promise<T[]> => Array.fromAsync({ length: samples }, work);
  const grow = async (size: number): Promise<void> => {
    while (sites.length < size) {
      const site = new Shop(await inviteSite(office, `shop-${sites.length}`), download);
      await site.connect(port);
      sites.push(site);
    }
    await untilAllLeave(sites, null);
  };
  const rollOut = async (): Promise<void> => {
    const before = sites[0]?.running ?? null;
    await till.changeLine();
    await untilAllLeave(sites, before);
  };

  const first = new Shop(await inviteSite(office, 'first'), download);
  await first.connect(port);
  sites.push(first);
  await till.sendToSites('first');
  await untilAllLeave(sites, null);
  return await Array.fromAsync(sizes, async (size) => {
    process.stdout.write(`${size} sites\n`);
    const added = size - sites.length;
    return {
      sites: size,
      joinCpuMs: (await cpuMsOf(() => grow(size))) / added,
      reconnectCpuMs: await repeat(() => cpuMsOf(() => reconnect(sites, port))),
      listCpuMs: await repeat(() => cpuMsOf(async () => must(await kith(office.dir, ['sites'])))),
      rollouts: await repeat(() => sampleOf(rollOut)),
      idle: await repeat(async () => {
        const sample = await sampleOf(() => sleep(IDLE_MS));
        return { ...sample, siteMB: megabytesPerMonth(sample.siteBytes, IDLE_MS) };
      }),
    };
  });
}

async function untilAllLeave(sites: readonly Shop[], release: string | null): Promise<void> {
  const failed = (): Shop | undefined => sites.find(({ failure }) => failure !== null);
  const isOver = async (): Promise<boolean> =>
    failed() !== undefined || sites.every(({ running }) => running !== release);
  await waitFor('the release at all sites', WITHIN_MS, 200, isOver);
  if (failed() !== undefined) throw new Error('A site has failed', { cause: failed()?.failure });
  await sleep(SETTLE_MS);
}

async function reconnect(sites: readonly Shop[], port: number): Promise<void> {
  const turns = new Semaphore(CONNECTS_AT_ONCE);
  for (const site of sites) site.disconnect();
  await Promise.all(sites.map((site) => turns.run(AbortSignal.timeout(WITHIN_MS), () => site.connect(port))));
  await sleep(SETTLE_MS);
}
