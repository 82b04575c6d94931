// @module-tag docker
// @module-tag restic
/* SQL out of and into real MariaDB, MySQL and PostgreSQL. The servers run on ash, and all requests go to birch. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { scratchOf } from '../../agent/data/databases/mysql/mysql-scratch.ts';
import { ProgramRegistry } from '../../scripts/catalogue/program-registry.ts';
import { removeFromEngine } from '../../scripts/lib/host-containers.ts';
import { must, type Ran } from '../../scripts/lib/kith.ts';
import type { ImageServerResource } from '../../src/api/data/image-server.ts';
import { NO_POLICY, QUICK_RELEASES, useCluster } from '../cluster/cluster.ts';
import { eventually } from '../helpers/eventually.ts';
import { freePort } from '../helpers/free-port.ts';

const LONG = { timeout: 900_000 };
const WITHIN = { withinMs: LONG.timeout };
const SCHEMA = `CREATE TABLE posts (id int PRIMARY KEY, title varchar(50)); INSERT INTO posts VALUES (1, 'Plums');
  CREATE TABLE notes (id int PRIMARY KEY, post int, FOREIGN KEY (post) REFERENCES posts (id)); INSERT INTO notes VALUES (7, 1);
  CREATE VIEW titles AS SELECT title FROM posts;`;
const OF_MYSQL = {
  path: '/var/lib/mysql',
  query: ['--batch', '--skip-column-names', '--execute'],
  more: `CREATE TRIGGER shout BEFORE INSERT ON posts FOR EACH ROW SET NEW.title = UPPER(NEW.title);
    CREATE EVENT tidy ON SCHEDULE EVERY 1 YEAR STARTS '2037-01-01' DO DELETE FROM notes;`,
};
const SERVERS = [
  {
    ...OF_MYSQL,
    name: 'mariadb',
    engine: 'restic',
    // The copy's root password is random.
    vars: (app: string, stage: string) => [
      `MARIADB_DATABASE=${stage}`,
      `MARIADB_USER=${stage}`,
      `MARIADB_PASSWORD=secret-of-${app}`,
      stage === 'live' ? 'MARIADB_ROOT_PASSWORD=secret-of-root' : 'MARIADB_RANDOM_ROOT_PASSWORD=1',
    ],
  },
  {
    ...OF_MYSQL,
    name: 'mysql',
    engine: 'archive',
    more: 'SELECT 1',
    vars: (app: string, stage: string) => [
      `MYSQL_DATABASE=${stage}`,
      `MYSQL_USER=${stage}`,
      `MYSQL_PASSWORD=secret-of-${app}`,
      `MYSQL_ROOT_PASSWORD=secret-of-${app}-root`,
    ],
  },
  {
    name: 'postgres',
    engine: 'restic',
    path: '/var/lib/postgresql/data',
    query: ['--quiet', '--no-align', '--tuples-only', '--command'],
    more: `CREATE EXTENSION pg_trgm; SELECT lo_from_bytea(0, 'x');
      CREATE PROCEDURE tidy() LANGUAGE plpgsql AS $$\nBEGIN\nCOMMIT;\nEND $$;`,
    vars: (app: string, stage: string) => [`POSTGRES_USER=${stage}`, `POSTGRES_PASSWORD=secret-of-${app}`],
  },
];

const cluster = useCluster(2, { ...NO_POLICY, ...QUICK_RELEASES, KITH_RUNTIME: 'docker' });
const [ash, birch] = [cluster.peer('ash'), cluster.peer('birch')];
const backups = new Map<string, string>();
let registry: ProgramRegistry;
let mirror: string;

beforeAll(async () => {
  mirror = `127.0.0.1:${await freePort()}`;
  registry = new ProgramRegistry(null, cluster.dir, mirror);
  await eventually(async () => (await fetch(`http://${mirror}/v2/`)).ok);
  await ash.kith(['networks:allow', '127.0.0.1']);
  await ash.kith(['registries:add', mirror, '--plain-http', '--shared']);
}, LONG.timeout);

afterAll(async () => {
  cluster.killAll();
  registry[Symbol.dispose]();
  for (const { dir } of [ash, birch]) await removeFromEngine(dir);
}, LONG.timeout);

const restore = (id: string, app: string, ...more: string[]): Promise<Ran> =>
  birch.tryKith(['backups:restore', id, '--into', `${app}/data`, '--confirm', 'data', ...more], WITHIN);
const undoOf = ({ stderr }: Ran): string => /backups:restore (\w{10})/.exec(stderr)?.[1] ?? '';

async function load(app: string, body: string | Buffer, query = ''): Promise<string> {
  const headers = { authorization: `Bearer ${birch.token}` };
  const url = `${birch.api}/kith/apps/${app}/database-servers/worker/dump${query}`;
  const response = await fetch(url, { method: 'PUT', headers, body: new Uint8Array(Buffer.from(body)) });
  return `${response.status} ${await response.text()}`;
}

describe.each(SERVERS)('$name', ({ name, engine, path, query, more, vars }) => {
  const [live, copy] = [`${name}-live`, `${name}-copy`];
  const [file, archive] = [join(cluster.dir, `${name}.sql`), join(cluster.dir, `${name}.tar.zst`)];
  const backup = (): string => backups.get(name) ?? '';
  /** Logs in with the app's own vars. */
  const sql = (app: string, text: string): Promise<string> =>
    eventually(
      async () => {
        const [server] = await ash.call<ImageServerResource[]>(`/kith/apps/${app}/database-servers`);
        const command = JSON.stringify([...(server?.client ?? []), ...query, text]);
        return (await ash.kith(['ps:exec', '-a', app, '--dyno', server?.dyno ?? '', command])).trim();
      },
      { withinMs: 120_000 },
    );
  const dump = async (app: string): Promise<string> => {
    const headers = { authorization: `Bearer ${birch.token}` };
    return (await fetch(`${birch.api}/kith/apps/${app}/database-servers/worker/dump`, { headers })).text();
  };

  test('a backup downloads as SQL, without accounts', LONG, async () => {
    await registry.push(name);
    for (const [app, stage] of [
      [live, 'live'],
      [copy, 'test'],
    ] as const) {
      await ash.kith(['apps:create', app, '-n']);
      await ash.kith(['config:set', ...vars(app, stage), '-a', app]);
      await ash.kith(['volumes:create', 'data', '--peer', 'ash', '-a', app]);
      await ash.kith(['volumes:mount', 'data', `worker:${path}`, '-a', app]);
      await ash.kith(['ps:set', 'worker', 'root=true', '-a', app]);
    }
    await ash.kith(['deploy', `${mirror}/library/${name}`, '-a', live], WITHIN);
    expect(await dump(live)).toContain('the server has no tables');
    await sql(live, SCHEMA + more);
    const { id } = await ash.json<{ id: string }>([
      'backups:schedule',
      'volume',
      'data',
      '-a',
      live,
      '--to',
      'ash',
      '--engine',
      engine,
    ]);
    backups.set(name, (await ash.json<{ id: string }>(['backups:run', id], WITHIN)).id);

    await birch.kith(['backups:download', backup(), '--sql', '-o', file], WITHIN);
    const text = readFileSync(file, 'utf8');
    expect(text).toContain('Plums');
    expect(text).toMatch(/Dump completed|dump complete/);
    expect(text).not.toMatch(/secret-of|DEFINER=|CREATE (USER|ROLE|DATABASE)|OWNER TO|kith-verdict|sandbox/);
    const failed = await birch.tryKith([
      'backups:download',
      backup(),
      '--sql',
      '--database',
      'absent',
      '-o',
      `${file}.2`,
    ]);
    expect([failed.stderr, existsSync(`${file}.2`)]).toEqual([expect.stringContaining('absent'), false]);
  });

  test('another app gets SQL and keeps its login, and the trash has what it had', LONG, async () => {
    expect((await restore(backup(), copy)).stderr).toContain('has no server yet');
    await ash.kith(['deploy', `${mirror}/library/${name}`, '-a', copy], WITHIN);
    await dump(copy);
    await sql(copy, "CREATE TABLE drafts (title varchar(50)); INSERT INTO drafts VALUES ('Pears')");

    const restored = must(await restore(backup(), copy));
    expect(await sql(copy, 'SELECT title FROM titles')).toBe('Plums');
    expect(await dump(copy)).not.toContain('Pears');
    await birch.kith(['backups:restore', undoOf(restored), '--confirm', 'data'], WITHIN);
    expect(await sql(copy, 'SELECT title FROM drafts')).toBe('Pears');
  });

  test('a load that fails loses nothing', LONG, async () => {
    const text = readFileSync(file, 'utf8');
    expect(await load(copy, text)).toContain('drafts');
    expect(await load(copy, text.slice(0, text.indexOf('Plums')), '?reset=true')).toMatch(/^422 .*cut off/);
    expect(
      await load(
        copy,
        text.replace('Plums', 'x'.repeat(99)).replace("'NO_AUTO_VALUE_ON_ZERO'", "'TRADITIONAL'"),
        '?reset=true',
      ),
    ).toMatch(/^422 .*too long/);
    expect(await sql(copy, 'SELECT title FROM drafts')).toBe('Pears');
    expect(await dump(copy)).not.toContain('posts');

    expect(await load(copy, gzipSync(await dump(live)), '?reset=true')).toMatch(/^200 /);
    expect(await sql(copy, 'SELECT post FROM notes')).toBe('1');
  });

  test('one table comes back from a backup, and the others stay', LONG, async () => {
    await sql(live, "UPDATE posts SET title = 'Oops'; UPDATE notes SET id = 8");
    const topic = name === 'postgres' ? 'pg' : 'mysql';
    await birch.kith(
      [`${topic}:backups:restore`, backup(), '--table', 'posts', '-a', live, '--confirm', live],
      WITHIN,
    );
    expect(await sql(live, 'SELECT concat(title, id) FROM titles, notes')).toBe('Plums8');
  });

  test("an archive is loaded as SQL only if its passwords are not the server's", LONG, async () => {
    await ash.kith(['volumes:backup', 'data', '-o', archive, '-a', live], WITHIN);
    const upload = (app: string): Promise<Ran> =>
      birch.tryKith(['volumes:restore', 'data', archive, '-a', app, '--confirm', 'data'], WITHIN);
    expect(must(await upload(copy)).stderr).toContain('as SQL');
    expect(await sql(copy, 'SELECT id FROM notes')).toBe('8');
    expect(must(await upload(live)).stderr).not.toContain('as SQL');
    expect(await sql(live, 'SELECT id FROM notes')).toBe('8');
  });

  if (name === 'postgres')
    test("the target's roles keep their tables, and a custom dump loads too", LONG, async () => {
      await sql(
        copy,
        `CREATE ROLE site; CREATE ROLE reader; GRANT SELECT ON posts TO reader;
        ALTER TABLE posts OWNER TO site; ALTER TABLE notes OWNER TO site`,
      );
      const custom = 'PGPASSWORD=$POSTGRES_PASSWORD pg_dump -Fc -h 127.0.0.1 -U live | base64';
      const dumped = await ash.kith(['ps:exec', '-a', live, '--dyno', 'worker.1', custom]);
      expect(await load(copy, Buffer.from(dumped, 'base64'))).toMatch(/^200 /);
      expect(
        await sql(copy, 'SET ROLE site; DELETE FROM notes; SET ROLE reader; SELECT title FROM posts'),
      ).toBe('Plums');
      expect((await restore(backups.get('mariadb') ?? '', copy)).stderr).toContain('which runs PostgreSQL');
    });

  if (name === 'postgres')
    test('a dropped table comes back for its role, and so does a dropped database', LONG, async () => {
      await sql(copy, 'DROP TABLE notes');
      must(await restore(backup(), copy, '--table', 'notes'));
      expect(await sql(copy, 'SET ROLE site; SELECT id FROM notes')).toBe('7');
      const drop = "psql -h 127.0.0.1 -U test template1 -c 'DROP DATABASE test'";
      await ash.kith(['ps:exec', '-a', copy, '--dyno', 'worker.1', `PGPASSWORD=$POSTGRES_PASSWORD ${drop}`]);
      expect(must(await restore(backup(), copy)).stderr).toContain('Created the database');
      expect(await sql(copy, 'SELECT title FROM titles')).toBe('Plums');
    });
  else
    test('a dump without rows is refused, and one during a load lacks its temporary data', LONG, async () => {
      expect(await load(copy, 'CREATE TABLE posts (id int);', '?reset=false')).toContain('has no rows');
      // Only this image lets root in over the port.
      if (name !== 'mysql') return;
      const scratch = scratchOf('live').loaded;
      const make = `CREATE DATABASE ${scratch}; CREATE TABLE ${scratch}.half (n int)`;
      const root = 'MYSQL_PWD=$MYSQL_ROOT_PASSWORD mysql --no-defaults -uroot -h127.0.0.1';
      await ash.kith(['ps:exec', '-a', live, '--dyno', 'worker.1', `${root} -e '${make}'`]);
      expect(await dump(live)).toMatch(/^(?![^]*(?:half|CREATE DATABASE))[^]*Plums/);
    });

  if (name === 'mariadb')
    test("a volume of the cluster's backup downloads as SQL", LONG, async () => {
      const env = { KITH_BACKUP_PASSPHRASE: 'twelve characters' };
      const { id } = await ash.json<{ id: string }>(['backups:schedule', 'cluster', '--to', 'ash'], { env });
      const run = await ash.json<{ id: string }>(['backups:run', id], WITHIN);
      await birch.kith(
        ['backups:download', run.id, '--volume', `${live}/data`, '--sql', '-o', `${file}.3`],
        WITHIN,
      );
      expect(readFileSync(`${file}.3`, 'utf8')).toMatch(/Plums[^]*TRIGGER[^]*EVENT/);
    });

  test('a stopped server takes only files, and only if asked', LONG, async () => {
    for (const app of [live, copy]) await ash.kith(['ps:scale', 'worker=0', '-a', app]);
    expect((await restore(backup(), copy)).stderr).toContain(`ps:scale worker=1 -a ${copy}`);
    must(await restore(backup(), copy, '--files'));
  });
});
