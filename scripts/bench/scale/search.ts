import assert from 'node:assert';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  logPages,
  type LogSearchParams,
  type LogSearchResource,
} from '../../../src/api/monitoring/log-search.ts';
import type { AppId } from '../../../src/ids.ts';
import type { AgentProcess } from '../../lib/agent-process.ts';
import { hostProcesses } from '../../lib/host-processes.ts';
import { must, run } from '../../lib/kith.ts';
import { askApi } from '../../lib/peer-api.ts';
import { BenchCluster, waitFor } from '../cluster.ts';
import type { Finding } from '../report.ts';
import { inTurns } from '../router/turns.ts';
import { digits, spread, summarize } from '../stats.ts';
import { cpuOf, roleOf } from '../usage.ts';
import { LINE_MS, NEEDLE, storeLog } from './stored-log.ts';

const HOSTS = 3;
const HOUR_LINES = (HOSTS * 3_600_000) / LINE_MS;
const PROBE_MS = 20;
const AIM = { grepTimes: 2, minuteTimes: 1.5, growthMiB: 32, delayMs: 100 };

type Log = { readonly app: AppId; readonly lines: number; hits: number };
/** `grepTimes` has the ratio of each turn. */
type Result = Readonly<Record<'lines' | 'searchMs' | 'cpuMs' | 'peakMiB' | 'delayMs', number>> & {
  readonly grepTimes: readonly number[];
};

/** Searches stored logs of three sizes through the API of one of three agents. */
export async function benchScaleSearch({ quick }: { readonly quick: boolean }): Promise<Finding> {
  await using cluster = await BenchCluster.start(HOSTS);
  const endMs = Date.now();
  const logs = await fill(cluster, quick ? [HOUR_LINES, 150_000, 300_000] : [HOUR_LINES, 1e6, 1e7], endMs);
  const results: Result[] = [];
  for (const log of logs) results.push(await measure(cluster, log));
  const minutesMs = await inTurns(logs, { first: 0, count: 21 }, (log) =>
    elapsedMs(() => fetchMinute(cluster, log, endMs)),
  );
  return report(results, minutesMs);
}

async function fill(cluster: BenchCluster, sizes: readonly number[], endMs: number): Promise<readonly Log[]> {
  const logs: Log[] = [];
  for (const lines of sizes) {
    const { id } = (await askApi(askerOf(cluster), 'POST', '/apps', { name: `log-${lines}` })) as {
      id: AppId;
    };
    logs.push({ app: id, lines, hits: 0 });
  }
  await Promise.all(cluster.agents.map((agent) => agent.killHost()));
  for (const { dir } of cluster.agents)
    for (const log of logs)
      log.hits += await storeLog(join(dir, 'logs'), log.app, Math.ceil(log.lines / HOSTS), endMs);
  await Promise.all(cluster.agents.map((agent) => cluster.restart(agent)));
  await waitFor('all hosts to answer', 60_000, 200, async () => {
    const page = await askApi(askerOf(cluster), 'GET', `/kith/apps/${logs[0]?.app}/logs`);
    return (page as LogSearchResource).seen.length === HOSTS;
  });
  return logs;
}

async function measure(cluster: BenchCluster, log: Log): Promise<Result> {
  const count = log.lines > 1e6 ? 3 : 7;
  const pids = cluster.agents.flatMap(({ dir }) =>
    hostProcesses(dir).filter((pid) => roleOf(pid) === 'agent'),
  );
  const usedMs = (): number => pids.reduce((sum, pid) => sum + cpuOf(pid), 0);
  const search = async (): Promise<void> =>
    assert.equal(await countLines(cluster, log, { grep: NEEDLE, from: 'newest' }), log.hits);
  const grep = async (): Promise<void> => {
    const script = `zstdcat -f */logs/${log.app}/0* | grep -icF ${NEEDLE}`;
    const { stdout } = must(await run('sh', ['-c', script], { cwd: cluster.dir, env: { LC_ALL: 'C' } }));
    assert.equal(Number(stdout), log.hits);
  };
  const strain = await strainOf(askerOf(cluster), pids, search());
  const before = usedMs();
  const [ownMs = [], grepMs = []] = await inTurns([search, grep], { first: 0, count }, elapsedMs);
  const cpuMs = (usedMs() - before) / count;
  const searchMs = summarize(ownMs).median;
  return { lines: log.lines, searchMs, cpuMs, grepTimes: ratios(ownMs, grepMs), ...strain };
}

/** The largest agent's memory, and the slowest answer to a small request, until the work ends. */
async function strainOf(
  agent: AgentProcess,
  pids: readonly number[],
  work: Promise<void>,
): Promise<Pick<Result, 'peakMiB' | 'delayMs'>> {
  const ended = work.then(
    () => true,
    () => true,
  );
  let [peakMiB, delayMs] = [0, 0];
  do {
    delayMs = Math.max(delayMs, await elapsedMs(() => askApi(agent, 'GET', '/account')));
    peakMiB = Math.max(peakMiB, ...pids.map(residentMiB));
  } while (!(await Promise.race([ended, sleep(PROBE_MS, false)])));
  await work;
  return { peakMiB, delayMs };
}

async function fetchMinute(cluster: BenchCluster, log: Log, endMs: number): Promise<void> {
  const middleMs = endMs - (log.lines / HOSTS / 2) * LINE_MS;
  const [since, until] = [middleMs, middleMs + 60_000].map((ms) => new Date(ms).toISOString());
  assert.ok((await countLines(cluster, log, { since, until, from: 'oldest' })) >= HOUR_LINES / 60);
}

async function countLines(cluster: BenchCluster, { app }: Log, params: LogSearchParams): Promise<number> {
  const get = async (query: string): Promise<LogSearchResource> =>
    (await askApi(askerOf(cluster), 'GET', `/kith/apps/${app}/logs${query}`)) as LogSearchResource;
  let count = 0;
  for await (const { lines } of logPages(get, params, Infinity)) count += lines.length;
  return count;
}

async function elapsedMs(work: () => Promise<unknown>): Promise<number> {
  const start = performance.now();
  await work();
  return performance.now() - start;
}

function ratios(values: readonly number[], bases: readonly number[]): readonly number[] {
  return values.map((value, turn) => value / (bases[turn] ?? Number.NaN));
}

function residentMiB(pid: number): number {
  return Number(/^VmRSS:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]) / 1_024;
}

function askerOf({ agents: [first] }: BenchCluster): AgentProcess {
  return first ?? assert.fail('The cluster has no agent');
}

function report(results: readonly Result[], minutesMs: readonly (readonly number[])[]): Finding {
  const [, medium, large] = results as readonly [Result, Result, Result];
  const [smallestMs = [], , largestMs = []] = minutesMs;
  const rows = results.map(({ lines, searchMs, grepTimes, cpuMs, peakMiB, delayMs }, index) => {
    const minute = spread(minutesMs[index] ?? []);
    const costs = [
      digits(searchMs),
      spread(grepTimes),
      digits(cpuMs),
      minute,
      digits(peakMiB),
      digits(delayMs),
    ];
    return `| ${lines.toLocaleString('en')} | ${costs.join(' | ')} |`;
  });
  return {
    body: [
      '| Lines | Search (ms) | Search ÷ `zstdcat` and `grep` | CPU of all agents (ms) | One minute (ms) | Largest agent (MiB) | Slowest other request (ms) |',
      '| --- | --- | --- | --- | --- | --- | --- |',
      ...rows,
    ].join('\n'),
    aims: [
      {
        aim: `Searching the middle log takes at most ${AIM.grepTimes} times as long as \`zstdcat\` and \`grep\``,
        isMet: summarize(medium.grepTimes).median <= AIM.grepTimes,
      },
      {
        aim: `A minute of the largest log takes at most ${AIM.minuteTimes} times as long as one of the smallest`,
        isMet: summarize(ratios(largestMs, smallestMs)).median <= AIM.minuteTimes,
      },
      {
        aim: `The largest log needs at most ${AIM.growthMiB} MiB more than the middle one`,
        isMet: large.peakMiB <= medium.peakMiB + AIM.growthMiB,
      },
      {
        aim: `Searching it delays no request by more than ${AIM.delayMs} ms`,
        isMet: large.delayMs <= AIM.delayMs,
      },
    ],
  };
}
