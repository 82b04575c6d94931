import { rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { builtLauncher } from '../lib/built-kith.ts';
import { kith, must, run } from '../lib/kith.ts';
import { BenchCluster } from './cluster.ts';
import type { Finding } from './report.ts';
import { digits, spread } from './stats.ts';

type Way = { readonly plain: number[]; readonly kith: number[] };

const APP = 'blog';
const SIZES = [
  { megabytes: 100, rounds: 3 },
  { megabytes: 1_000, rounds: 1 },
] as const;
const STEP_MS = 3_600_000;
/** A row of `fillSql` has about 1,000 bytes in a dump. */
const ROWS_PER_MB = 1_000;

/** Times a dump and a load through Kith against MariaDB's own programs, on the same server. */
export async function benchMysqlDump({ quick }: { readonly quick: boolean }): Promise<Finding> {
  await using cluster = await BenchCluster.start(1, 'process', { KITH_PROTECTION: 'off' });
  const dir = cluster.agents[0]?.dir ?? '';
  const ask = async (...words: readonly string[]): Promise<string> =>
    must(await kith(dir, words, { withinMs: STEP_MS })).stdout.trim();
  await ask('apps:create', APP, '--no-remote');
  await ask('addons:create', 'kith-mysql', '--wait', '-a', APP);
  const url = new URL(await ask('config:get', 'DATABASE_URL', '-a', APP));
  const port = (await ask('ps:exec', '-a', 'kith-mysql', '-d', 'server.1', 'echo $PORT')).split('\n').at(-1);
  const login = `--no-defaults -h 127.0.0.1 -P ${port} -u ${url.username} --default-character-set=utf8mb4`;
  const database = url.pathname.slice(1);
  const env = {
    MYSQL_PWD: url.password,
    KITH_HOST: `unix:${join(dir, 'kith.sock')}`,
    KITH: builtLauncher(),
    KITH_APP: APP,
  };
  const seconds = async (command: string, input = ''): Promise<number> => {
    const began = performance.now();
    must(await run('sh', ['-c', command], { cwd: cluster.dir, env, input, withinMs: STEP_MS }));
    return (performance.now() - began) / 1_000;
  };

  const rows: string[] = [];
  for (const { megabytes, rounds } of quick ? [{ megabytes: 100, rounds: 1 }] : SIZES) {
    await seconds(`mariadb ${login} ${database}`, fillSql(megabytes * ROWS_PER_MB));
    const [dump, load, kept] = [newWay(), newWay(), newWay()];
    const restore = `"$KITH" mysql:backups:restore plain.sql --reset --confirm ${APP}`;
    for (let round = 0; round < rounds; round += 1) {
      rmSync(join(cluster.dir, 'kith.sql'), { force: true });
      const plainDump = await seconds(`mariadb-dump ${login} --single-transaction ${database} >plain.sql`);
      dump.plain.push(plainDump);
      dump.kith.push(await seconds('"$KITH" mysql:backups:download -o kith.sql'));
      const plainLoad = await seconds(`mariadb ${login} ${database} <plain.sql`);
      load.plain.push(plainLoad);
      load.kith.push(await seconds(`${restore} --no-trash`));
      kept.plain.push(plainDump + plainLoad);
      kept.kith.push(await seconds(restore));
    }
    const size = digits(statSync(join(cluster.dir, 'plain.sql')).size / 1e6);
    const ways = { Dump: dump, 'Load with `--no-trash`': load, 'Load, with the old data saved first': kept };
    for (const [name, way] of Object.entries(ways)) {
      const ratios = way.kith.map((time, at) => time / (way.plain[at] ?? Number.NaN));
      rows.push(`| ${size} | ${name} | ${spread(way.plain)} | ${spread(way.kith)} | ${spread(ratios)} |`);
    }
  }
  return [
    '| Dump, MB | Step | Plain, s | Kith, s | Kith ÷ plain |',
    '| --- | --- | --- | --- | --- |',
    ...rows,
  ].join('\n');
}

function newWay(): Way {
  return { plain: [], kith: [] };
}

/** Like a blog: posts of HTML with quotes and line breaks, and many small rows about them. */
function fillSql(posts: number): string {
  return `DROP TABLE IF EXISTS posts, meta;
    CREATE TABLE posts (id bigint PRIMARY KEY, written datetime, slug varchar(200), body longtext, KEY (slug(40)));
    CREATE TABLE meta (id bigint PRIMARY KEY, post bigint, name varchar(60), value text, KEY (post));
    INSERT INTO posts SELECT seq, '2026-01-01' + INTERVAL seq MINUTE, concat('post-', seq),
      repeat(concat('<p class="text">It''s café ', md5(seq), ' and ', sha1(seq), '</p>\\n'), 7) FROM seq_1_to_${posts};
    INSERT INTO meta SELECT seq, seq DIV 3, concat('key_', seq % 20), md5(seq) FROM seq_1_to_${3 * posts};`;
}
