import { portOf } from '../bench-app.ts';
import type { Finding } from '../report.ts';
import { countDroppedLines } from './dropped-lines.ts';
import { load, residentMB, withIdle } from './measure.ts';
import type { Entrance } from './rivals.ts';
import { FRESH, runRound, type Round } from './round.ts';
import { setStage, type Stage } from './stage.ts';
import { report } from './tables.ts';

const FULL = { rounds: 5, ms: 500, turns: 6 };
const QUICK = { rounds: 1, ms: 400, turns: 1 };
/** A slow host runs fewer rounds. */
const TOTAL_MS_MAX = 800_000;

/** Compares the router with nginx, HAProxy and Caddy. `scripts/bench/README.md` describes the method. */
export async function benchRouterDetails({ quick }: { readonly quick: boolean }): Promise<Finding> {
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
  return report(rounds, { idleMB, idleTlsKB, dropped: await countDroppedLines(home) });
}

/** Lets V8 compile every path, in every process. */
async function warmUp({ proxies, single }: Stage, ms: number): Promise<void> {
  for (const entrance of proxies.flatMap(({ small, far }) => [small, far]))
    await load(entrance, ms, ['-c64']);
  await load(single, ms, ['-c64', ...FRESH]);
}

async function idleTlsKBOf(unused: Entrance): Promise<number> {
  const count = 3_000;
  const beforeMB = residentMB(unused);
  return (
    (1_000 * ((await withIdle([unused.port], count, 'tls', () => residentMB(unused))) - beforeMB)) / count
  );
}
