import { join } from 'node:path';
import { run } from '../../../lib/kith.ts';
import type { FilesLab } from '../../../netlab/files/files-lab.ts';
import { pidsOf } from '../../../netlab/files/processes.ts';
import { monotonicMs } from '../../../netlab/laptop/plan.ts';
import { digits, spread } from '../../stats.ts';
import { cpuOf } from '../../usage.ts';
import { COPY_MS, type Figure } from './figure.ts';
import {
  agentOf,
  counterOf,
  diskBytes,
  roundsOf,
  volumeFolder,
  type LoggedRound,
  type Pause,
} from './usage.ts';

const SAMPLE_MS = 500;
/** Lets the last writes reach the copy, and their timestamps grow old. */
const SETTLE_MS = 15_000;

/** Turns the live copy on. @returns a function that tells how much more disk space the writer has used since */
export async function startCopy(files: FilesLab): Promise<() => Promise<number>> {
  const { dir } = files.lab.first;
  const folder = await volumeFolder(files);
  const besides = (): Promise<number> => diskBytes(dir, folder, join(dir, 'logs'));
  const before = await besides();
  await files.kith('volumes:replicate', 'data', '--failover', 'auto');
  await files.kith('ps:wait');
  return async () => (await besides()) - before;
}

export async function measureRounds(
  files: FilesLab,
  watchMs: number,
  extraDiskBytes: () => Promise<number>,
): Promise<readonly Figure[]> {
  const { writer, holder } = await files.ready(COPY_MS);
  await files.written();
  const agents = [writer, holder].map(agentOf);
  const [dyno] = pidsOf(writer, 'dyno');
  const before = {
    wall: Date.now(),
    mono: monotonicMs(),
    cpu: agents.map(cpuOf),
    written: counterOf(dyno, 'io', 'wchar'),
  };
  const [pauses, diskPeak] = await Promise.all([
    files.ask<Pause[]>('pauses', watchMs / 1_000),
    peakOf(files, watchMs, extraDiskBytes),
  ]);
  const cpu = cpuShares(agents, before.cpu, watchMs);
  const writtenRate = (counterOf(dyno, 'io', 'wchar') - before.written) / watchMs;
  const acks = files.clients.acks(before.mono);
  const rounds = roundsOf(writer).filter((round) => startOf(round) >= before.wall);
  const [first, ...later] = rounds;
  const last = later.at(-1);
  if (first === undefined || last === undefined) throw new Error('Fewer than two rounds were logged');
  const ages = later.map(({ endedAt }, at) => (endedAt - startOf(rounds[at] ?? first)) / 1_000);
  const felt = rounds.map((round) => longestIn(round, pauses));
  const sentRate = later.reduce((sum, { sentBytes }) => sum + sentBytes, 0) / (last.endedAt - first.endedAt);
  const extraShare = diskPeak / (await diskBytes(await volumeFolder(files)));
  return [
    { name: 'Load', found: `${digits((acks.length * 1_000) / watchMs)} commits/s, ${rounds.length} rounds` },
    { name: 'Age of the copy just before a round ends, s', found: spread(ages) },
    { name: 'Pause per round as the app sees it, ms', found: spread(felt) },
    { name: 'Pause per round as the agent logs it, ms', found: spread(rounds.map(({ pauseMs }) => pauseMs)) },
    { name: 'Time per request, ms', found: spread(acks.map(({ sentAt, endedAt }) => endedAt - sentAt)) },
    { name: 'Sent, kB/s', found: `${digits(sentRate)}, while the app wrote ${digits(writtenRate)}` },
    { name: 'Extra disk on the writer, % of the volume', found: digits(extraShare * 100) },
    { name: "Agent's CPU on writer and holder, % of a core", found: cpu },
    {
      name: "Agent's peak memory on writer and holder, MiB",
      found: agents.map((pid) => digits(counterOf(pid, 'status', 'VmHWM') / 1_024)).join(', '),
    },
  ];
}

/** The writers must have stopped. */
export async function measureIdle(files: FilesLab, watchMs: number): Promise<readonly Figure[]> {
  const { writer, holder, third } = await files.ready(COPY_MS);
  await files.lab.hold(SETTLE_MS);
  const agents = [writer, holder, third].map(agentOf);
  const [since, cpuBefore] = [Date.now(), agents.map(cpuOf)];
  await files.lab.hold(watchMs);
  const cpu = cpuShares(agents, cpuBefore, watchMs);
  const pauses = roundsOf(writer).filter(({ endedAt, pauseMs }) => endedAt > since && pauseMs > 0).length;
  const folders = [writer, holder].map(({ dir }) => join(dir, 'volumes'));
  const found = await run('find', [...folders, '-newerct', `@${since / 1_000}`]);
  const changed = found.stdout.split('\n').length - 1;
  if (changed > 0) process.stderr.write(`Written while idle:\n${found.stdout}`);
  return [
    { name: `Idle for ${watchMs / 1_000} s`, found: `${pauses} pauses, ${changed} files written` },
    { name: "Idle agent's CPU on writer, holder and third host, %", found: cpu },
  ];
}

function startOf({ endedAt, tookMs }: LoggedRound): number {
  return endedAt - tookMs;
}

function longestIn(round: LoggedRound, pauses: readonly Pause[]): number {
  return Math.max(
    0,
    ...pauses.flatMap(({ at, ms }) => (at + ms >= startOf(round) && at <= round.endedAt ? ms : [])),
  );
}

function cpuShares(pids: readonly number[], before: readonly number[], ms: number): string {
  return pids.map((pid, at) => (((cpuOf(pid) - (before[at] ?? 0)) * 100) / ms).toFixed(1)).join(', ');
}

async function peakOf({ lab }: FilesLab, ms: number, sample: () => Promise<number>): Promise<number> {
  let peak = 0;
  for (const end = performance.now() + ms; performance.now() < end; await lab.hold(SAMPLE_MS))
    peak = Math.max(peak, await sample());
  return peak;
}
