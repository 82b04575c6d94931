import { setTimeout as sleep } from 'node:timers/promises';
import { inNetwork } from '../../lib/agent-process.ts';
import { must, run } from '../../lib/kith.ts';
import type { Access } from '../../netlab/databases/clients.ts';
import type { Finding } from '../report.ts';
import { spread } from '../stats.ts';
import type { Contender } from './contender.ts';
import { openKith } from './kith.ts';
import { FASTEST } from './patroni-config.ts';
import { Patroni, patroniName } from './patroni.ts';

const PAIRS = 6;
const CLIENTS = [1, 8];
const SECONDS = 3;
/** Lets the work of adding or removing a follower end. */
const CALM_MS = 2_000;
const INSERT = 'INSERT INTO writes VALUES (gen_random_uuid());';

type Sample = { readonly clients: number; readonly hasFollower: boolean; readonly perSecond: number };

/** Measures PostgreSQL's commits per second with and without a synchronous follower. */
export async function benchSurviveCommits({ quick }: { readonly quick: boolean }): Promise<Finding> {
  const entrants: Readonly<Record<string, () => Promise<Contender>>> = {
    Kith: () => openKith('postgresql'),
    [patroniName()]: () => Patroni.open(FASTEST),
  };
  const rows = [
    '| Server | Clients | Commits/s alone | With a follower | Share kept, % |',
    `|${' --- |'.repeat(5)}`,
  ];
  for (const [name, open] of Object.entries(entrants)) {
    await using lab = await open();
    const samples = await measurePairs(lab, quick ? 1 : PAIRS);
    for (const [clients, list] of Map.groupBy(samples, (sample) => sample.clients)) {
      const [alone = [], followed = []] = [false, true].map((wanted) =>
        list.filter(({ hasFollower }) => hasFollower === wanted).map(({ perSecond }) => perSecond),
      );
      const shares = followed.map((rate, pair) => Math.round((100 * rate) / (alone[pair] ?? Number.NaN)));
      rows.push(`| ${name} | ${clients} | ${[alone, followed, shares].map(spread).join(' | ')} |`);
    }
  }
  return { body: rows.join('\n'), aims: [] };
}

/** The order within a pair alternates, so that a drift favours neither side. */
async function measurePairs(lab: Contender, pairs: number): Promise<readonly Sample[]> {
  const access = lab.access(await lab.ready());
  const samples: Sample[] = [];
  const measure = async (hasFollower: boolean): Promise<void> => {
    for (const clients of CLIENTS)
      samples.push({ clients, hasFollower, perSecond: await pgbench(access, clients) });
  };
  // Warms up the server and the routers.
  await pgbench(access, Math.max(...CLIENTS));
  for (let pair = 0; pair < pairs; pair += 1) {
    const hadFollower = pair % 2 === 0;
    await measure(hadFollower);
    await lab.setFollower(!hadFollower);
    await sleep(CALM_MS);
    await measure(!hadFollower);
  }
  return samples;
}

async function pgbench({ network, url }: Access, clients: number): Promise<number> {
  const [command, ...front] = inNetwork(network, 'pgbench');
  const args = ['--no-vacuum', '--file=-', `--client=${clients}`, `--time=${SECONDS}`, url];
  const { stdout } = must(await run(command, [...front, ...args], { input: INSERT }));
  return Number(/^tps = ([\d.]+)/m.exec(stdout)?.[1]);
}
