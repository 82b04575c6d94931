import { setTimeout as sleep } from 'node:timers/promises';
import { sumOf } from '../../../src/metrics/request-counts.ts';
import { cpuOf } from '../usage.ts';
import { startWrk, type Wrk } from '../wrk.ts';
import { finish, SETTLE_MS } from './measure.ts';
import type { Entrance } from './rivals.ts';

/** Where one wrk connects. `idle` is a process that must accept none of its connections. */
type Target = Entrance & { readonly idle?: number };
type Side = readonly Target[];

const CONNECTIONS = 64;
/** Long enough for wrk to connect. A router closes its connections to a dyno after 100 ms without a request. */
const SLICE_MS = 30;
/** wrk goes on for up to this long after SIGINT. */
const STOPPING_MS = 100;

/**
 * The first side's CPU time per request ÷ the second's. Loads each side for `ms` in all.
 * The host's speed varies more than the sides differ, so they alternate in short slices.
 * One side's clients are suspended while the other's run.
 */
export async function costRatio(first: Side, second: Side, ms: number): Promise<number> {
  await using owner = new AsyncDisposableStack();
  const runs = [await startSuspended(first, owner), await startSuspended(second, owner)];
  const alternate = async (forMs: number): Promise<void> => {
    for (let loadedMs = 0; loadedMs < forMs; loadedMs += SLICE_MS)
      for (const { clients } of runs) await runSlice(clients);
  };
  await alternate(ms);
  for (const client of runs.flatMap(({ clients }) => clients)) client.signal('SIGINT');
  await alternate(STOPPING_MS);
  const requests: number[] = [];
  for (const { clients } of runs)
    requests.push(sumOf((await Promise.all(clients.map(finish))).map((result) => result.requests)));
  await sleep(SETTLE_MS);
  const [firstCost = NaN, secondCost = NaN] = runs.map(({ cpuMs }, at) => cpuMs() / (requests[at] ?? NaN));
  return firstCost / secondCost;
}

async function startSuspended(
  side: Side,
  owner: AsyncDisposableStack,
): Promise<{ readonly clients: readonly Wrk[]; readonly cpuMs: () => number }> {
  const pids = [...new Set(side.flatMap((target) => target.pids))];
  const beforeMs = sumOf(pids.map(cpuOf));
  const clients: Wrk[] = [];
  for (const { port, idle } of side) {
    using suspension = new DisposableStack();
    if (idle !== undefined) {
      process.kill(idle, 'SIGSTOP');
      suspension.defer(() => void process.kill(idle, 'SIGCONT'));
    }
    const client = await startWrk(port, 'small', [`-c${CONNECTIONS / side.length}`]);
    owner.defer(async () => void (await client.stop()));
    await runSlice([client]);
    clients.push(client);
  }
  return { clients, cpuMs: () => sumOf(pids.map(cpuOf)) - beforeMs };
}

async function runSlice(clients: readonly Wrk[]): Promise<void> {
  for (const client of clients) client.signal('SIGCONT');
  await sleep(SLICE_MS);
  for (const client of clients) client.signal('SIGSTOP');
}
