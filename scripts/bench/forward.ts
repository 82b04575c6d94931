import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ownLoopback } from '../../agent/dynos/runtimes/process/own-loopback.ts';
import { peerHash } from '../../agent/dynos/runtimes/docker/labels.ts';
import { atInternalHost } from '../../src/lib/names/internal-host.ts';
import { ForwardProcess } from '../lib/forward-process.ts';
import { builtLauncher } from '../lib/built-kith.ts';
import { kith, must, run } from '../lib/kith.ts';
import { BenchCluster } from './cluster.ts';
import type { Finding } from './report.ts';
import { spread, summarize } from './stats.ts';

const ROUNDS = 5;
const WITHIN_MS = 900_000;
/** Five columns, which make about 200 bytes of text. */
const ROWS_PER_MB = 5_000;
const ROW =
  'i AS id, now() AS at, i % 1000 / 10.0 AS price, md5(i::text) AS code, repeat(md5(i::text), 4) AS note';

type Case = { readonly name: string; readonly ms: (url: string) => Promise<number> };

/** Compares PostgreSQL's clients through `ps:forward` with the same clients at the server's own port. */
export async function benchForward({ quick }: { readonly quick: boolean }): Promise<Finding> {
  await using cluster = await BenchCluster.start(1, 'process', { KITH_PROTECTION: 'off' });
  const [agent] = cluster.agents;
  if (agent === undefined) throw new Error('The cluster has no agent');
  const ask = async (line: string): Promise<string> =>
    must(await kith(agent.dir, line.split(' '), { cwd: '/' })).stdout.trim();
  await ask('apps:create shop --no-remote');
  await ask('addons:create kith-postgresql:unlimited --wait -a shop');
  const inDynos = atInternalHost(
    await ask('config:get DATABASE_URL -a shop'),
    ownLoopback(peerHash(agent.dir)),
  );
  const port = (await psql(inDynos, 'SELECT inet_server_port()')).trim();
  const direct = Object.assign(new URL(inDynos), { hostname: '127.0.0.1', port }).href;

  // After a login, the CLI uses TLS, as on a laptop.
  const env = { XDG_CONFIG_HOME: join(cluster.dir, 'laptop') };
  const login = [
    'login',
    new URL(agent.ready.api).host,
    '--fingerprint',
    /CA fingerprint: +(\S+)/.exec(await ask('cluster'))?.[1] ?? '',
  ];
  must(await run(builtLauncher(), login, { env, input: readFileSync(agent.token, 'utf8') }));
  using forward = await ForwardProcess.start(['-a', 'shop'], env);

  const cases: Case[] = [];
  for (const mb of quick ? [100] : [100, 1_000]) {
    const table = `rows_${mb}`;
    await psql(
      direct,
      `CREATE UNLOGGED TABLE ${table} AS SELECT ${ROW} FROM generate_series(1, ${mb * ROWS_PER_MB}) i`,
    );
    await psql(direct, `VACUUM ${table}`);
    cases.push(
      { name: `\`SELECT\` of ${mb} MB`, ms: (url) => timed(url, `SELECT * FROM ${table}`) },
      { name: `\`COPY\` of ${mb} MB`, ms: (url) => timed(url, `COPY ${table} TO STDOUT`) },
    );
  }
  cases.push(
    { name: '`SELECT 1`', ms: (url) => latency(url, '--transactions=2000') },
    { name: 'Connect, log in and `SELECT 1`', ms: (url) => latency(url, '--transactions=20', '--connect') },
  );
  const rows: string[] = [];
  for (const each of cases) rows.push(await compare(each, direct, forward.url));
  return ['| Query | Direct, ms | Forwarded, ms | Ratio |', '| --- | --- | --- | --- |', ...rows].join('\n');
}

/** The ways alternate, so noise affects both. */
async function compare({ name, ms }: Case, direct: string, forwarded: string): Promise<string> {
  const [plain, through] = [[] as number[], [] as number[]];
  for (let round = 0; round < ROUNDS; round += 1) {
    plain.push(await ms(direct));
    through.push(await ms(forwarded));
  }
  const ratio = summarize(through.map((each, at) => each / (plain[at] ?? Number.NaN))).median;
  return `| ${name} | ${spread(plain)} | ${spread(through)} | ${ratio.toFixed(2)} |`;
}

async function timed(url: string, sql: string): Promise<number> {
  const began = performance.now();
  await psql(url, sql, '--output=/dev/null');
  return performance.now() - began;
}

async function latency(url: string, ...flags: readonly string[]): Promise<number> {
  const { stdout } = must(
    await run('pgbench', ['--no-vacuum', '--file=-', ...flags, url], { input: 'SELECT 1' }),
  );
  return Number(/^latency average = ([\d.]+)/m.exec(stdout)?.[1]);
}

async function psql(url: string, sql: string, ...flags: readonly string[]): Promise<string> {
  return must(await run('psql', ['-XAt', ...flags, '-c', sql, url], { withinMs: WITHIN_MS })).stdout;
}
