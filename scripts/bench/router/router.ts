import { readFileSync } from 'node:fs';
import { get, type IncomingMessage } from 'node:http';
import { once } from 'node:events';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { sumOf } from '../../../src/metrics/request-counts.ts';
import type { AgentProcess } from '../../lib/agent-process.ts';
import { kith, must } from '../../lib/kith.ts';
import { portOf } from '../bench-app.ts';
import type { Finding } from '../report.ts';
import { load, residentMB, withIdle } from './measure.ts';
import type { Entrance } from './rivals.ts';
import { FORWARDED, FRESH, runRound, type Round } from './round.ts';
import { setStage, type Stage } from './stage.ts';
import { report, type Totals } from './tables.ts';

const FULL = { rounds: 5, ms: 500, turns: 6, bodyMiB: 1024 };
const QUICK = { rounds: 1, ms: 400, turns: 1, bodyMiB: 128 };
/** A slow host runs fewer rounds. */
const TOTAL_MS_MAX = 800_000;

/** Compares the router with nginx, HAProxy and Caddy. BENCHMARKS.md describes the method. */
export async function benchRouter({ quick }: { readonly quick: boolean }): Promise<Finding> {
  const size = quick ? QUICK : FULL;
  const deadline = performance.now() + TOTAL_MS_MAX;
  await using owner = new AsyncDisposableStack();
  const stage = await setStage(owner);
  const { home, single, away } = stage;
  const idleMB = await withIdle([single.port, portOf(home.ready.https)], 10_000, 'plain', () =>
    residentMB(single),
  );
  const idleTlsKB = await idleTlsKBOf(away);
  await warmUp(stage, 3 * size.ms);
  const rounds: Round[] = [];
  for (let roundMs = 0; rounds.length < size.rounds && performance.now() + roundMs < deadline;) {
    const began = performance.now();
    rounds.push(await runRound(stage, size, rounds.length));
    roundMs = performance.now() - began;
    process.stdout.write(`  round ${rounds.length}: ${Math.round(roundMs / 1_000)} s\n`);
  }
  if (rounds.length === 0)
    throw new Error('The setup used up all the time. Run the benchmark on an idle host');
  return report(rounds, { idleMB, idleTlsKB, bodyMiB: size.bodyMiB, ...(await delivered(home)) });
}

/** Lets V8 compile every path, in every process. */
async function warmUp({ proxies, single, double, twin, floor, floorPair }: Stage, ms: number): Promise<void> {
  for (const entrance of [
    ...proxies.flatMap(({ small, far }) => [small, far]),
    floor,
    ...floorPair,
    twin,
    double,
  ])
    await load(entrance, ms, ['-c64']);
  for (const entrance of [single, floor, twin, double, double])
    for (const args of [FORWARDED, FRESH]) await load(entrance, ms, ['-c64', ...args]);
  // Long enough for two processes to close connections, as they do under a lasting load.
  for (const entrance of [single, twin, double, double]) await load(entrance, 3 * ms, ['-c64']);
}

async function idleTlsKBOf(unused: Entrance): Promise<number> {
  const count = 3_000;
  const beforeMB = residentMB(unused);
  return (
    (1_000 * ((await withIdle([unused.port], count, 'tls', () => residentMB(unused))) - beforeMB)) / count
  );
}

/** Shows that the router did not win by leaving out work. */
async function delivered({ dir }: AgentProcess): Promise<Pick<Totals, 'counted' | 'dropped'>> {
  const { stdout } = must(await kith(dir, ['logs', '-a', 'small']));
  if (!stdout.includes('status=200')) throw new Error("The router's lines are missing from the app's log");
  const call = get({ socketPath: join(dir, 'kith.sock'), path: '/metrics', agent: false });
  const [response] = (await once(call, 'response')) as [IncomingMessage];
  return {
    counted: sumMatches(await text(response), /^kith_router_requests_total\{.*\} (\d+)/gm),
    dropped: sumMatches(readFileSync(`${dir}.log`, 'utf8'), /"dropped":(\d+).*router log lines/g),
  };
}

function sumMatches(lines: string, pattern: RegExp): number {
  return sumOf([...lines.matchAll(pattern)].map(([, count]) => Number(count)));
}
