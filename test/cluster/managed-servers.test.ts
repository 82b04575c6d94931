// @module-tag redis
// @module-tag postgresql
// @module-tag python
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { ProviderResource } from '../../src/api/addons/provider.ts';
import type { TokenResource } from '../../src/api/people/token.ts';
import type { VolumeBackupResource } from '../../src/api/data/volume-backup.ts';
import { eventually } from '../helpers/eventually.ts';
import { deploy, formationMet, spreadOut } from './apps.ts';
import { useCluster, WAIT_MS } from './cluster.ts';
import { expectSqlFilesToRun } from './sql-files.ts';
import { visits, writeVisitsApp } from './visits-app.ts';

const TEST_MS = 480_000;
const APP = 'shop';
const POSTGRESQL = 'kith-postgresql';
const REDIS = 'kith-redis';

const cluster = useCluster(3);
const [ash, birch, cedar] = [cluster.peer('ash'), cluster.peer('birch'), cluster.peer('cedar')];

async function config(name: string): Promise<string> {
  return (await ash.kith(['config:get', name, '-a', APP])).trim();
}

function redis(peer: typeof ash, ...words: readonly string[]): Promise<string> {
  return peer.kith(['redis:cli', '-a', APP, 'REDIS', ...words]);
}

test('providers:run starts a server and is idempotent', { timeout: TEST_MS }, async () => {
  await ash.json(['providers:run', POSTGRESQL, '--peer', 'cedar', '--no-follower']);
  const [server] = await formationMet(birch, POSTGRESQL, 1);
  expect(server).toMatchObject({ name: 'server.1', peer: { name: 'cedar' } });
  const again = await birch.tryKith(['providers:run', POSTGRESQL]);
  expect(again.status).toBe(0);
  expect(again.stderr.match(/already/g)).toHaveLength(6);
  expect((await formationMet(birch, POSTGRESQL, 1)).map(({ id }) => id)).toEqual([server?.id]);
  const elsewhere = await birch.tryKith(['providers:run', POSTGRESQL, '--peer', 'ash']);
  expect(elsewhere.stderr).toContain('kith volumes:move data ash');
  const second = await birch.tryKith(['providers:run', POSTGRESQL, '--app', 'second']);
  expect(second.stderr).toContain(`already uses the server in the app "${POSTGRESQL}"`);
  const providers = await birch.json<readonly ProviderResource[]>(['providers']);
  expect(providers.find(({ id }) => id === POSTGRESQL)?.app).toMatchObject({ name: POSTGRESQL });
});

test('providers:run does not overwrite an unrelated app', async () => {
  await ash.kith(['apps:create', 'other', '--no-remote']);
  await ash.kith(['config:set', 'A=1', '-a', 'other']);
  const refused = await birch.tryKith(['providers:run', REDIS, '--app', 'other']);
  expect(refused.stderr).toContain(`"other" already exists and is not a ${REDIS} server`);
  expect(JSON.parse(await cedar.kith(['config', '-a', 'other', '--json']))).toEqual({ A: '1' });
});

test('providers:run does not adopt an app that a non-admin created', async () => {
  const { token } = await ash.json<TokenResource>(['tokens:create', 'eve@example.com', '--role', 'member']);
  const made = await fetch(`${ash.api}/apps`, {
    method: 'POST',
    headers: { authorization: `Bearer ${token ?? ''}`, 'content-type': 'application/json' },
    body: JSON.stringify({ name: REDIS }),
  });
  expect(made.status).toBe(201);
  const refused = await ash.tryKith(['providers:run', REDIS]);
  expect(refused.stderr).toContain('is owned by "eve@example.com", who is not an admin');
  await ash.kith(['apps:destroy', REDIS, '--confirm', REDIS]);
});

test('dynos on all peers can use a database that runs on one peer', { timeout: TEST_MS }, async () => {
  await ash.kith(['apps:create', APP, '--no-remote']);
  await ash.kith(['buildpacks:set', 'procfile', '-a', APP]);
  await birch.kith(['addons:create', `${POSTGRESQL}:mini`, '--wait', '-a', APP]);
  expect(await config('DATABASE_URL')).toMatch(/@kith\.internal:6\d{4}\//);
  await expectSqlFilesToRun(ash, APP, join(cluster.dir, 'sql'));
  await deploy(birch, APP, writeVisitsApp(join(cluster.dir, APP)));
  const dynos = await spreadOut(ash, APP, { web: 3 }, 3);
  expect(new Set(dynos.map(({ peer }) => peer.name)).size).toBe(3);
  // All three dynos share one counter.
  expect(await eventually(() => visits(ash, APP), { withinMs: WAIT_MS })).toBe(1);
  for (let count = 2; count <= 6; count += 1) expect(await visits(ash, APP)).toBe(count);
});

test('refuses to destroy a server that add-ons still use', async () => {
  const refused = await cedar.tryKith(['apps:destroy', POSTGRESQL, '--confirm', POSTGRESQL]);
  expect(refused.stderr).toMatch(/it hosts add-ons whose data would be lost: kith-postgresql-/);
  expect(refused.status).not.toBe(0);
  expect(await visits(birch, APP)).toBeGreaterThan(0);
});

test('queries, dumps and restores a database through any peer', { timeout: TEST_MS }, async () => {
  const file = join(cluster.dir, 'shop.dump');
  await ash.kith(['pg:backups:download', '-a', APP, '-o', file]);
  const before = await visits(birch, APP);
  await birch.kith(['pg:backups:restore', file, '-a', APP, '--confirm', APP]);
  expect(await visits(cedar, APP)).toBe(before);
  const asked = await cedar.kith(['pg:psql', '-a', APP, '-c', 'SELECT count(*) AS "it\'s" FROM visits']);
  expect(asked).toContain(String(before));
});

test('lists and closes a connection that uses TLS, through any peer', { timeout: TEST_MS }, async () => {
  const sql = 'SELECT pg_sleep(600)';
  const asleep = birch.tryKith(['run', '-a', APP, `PGSSLMODE=require psql "$DATABASE_URL" -c '${sql}'`]);
  const pid = await eventually(
    async () => /^ *(\d+) +active .*pg_sleep/m.exec(await cedar.kith(['pg:ps', '-a', APP]))?.[1] ?? false,
    { withinMs: WAIT_MS },
  );
  const killed = await ash.kith(['pg:kill', String(pid), '--force', '--json', '-a', APP]);
  expect(JSON.parse(killed)).toEqual({ pids: [Number(pid)] });
  expect((await asleep).stderr).toContain('terminating connection');
});

test('rotation gives dynos new credentials and revokes the old ones', { timeout: TEST_MS }, async () => {
  const before = await config('DATABASE_URL');
  await cedar.kith(['pg:credentials:rotate', '-a', APP]);
  expect(await config('DATABASE_URL')).not.toBe(before);
  await eventually(
    async () => {
      const command = `psql '${before.replace('kith.internal', '$KITH_INTERNAL_HOST')}'`.replaceAll("'", '"');
      const ran = await birch.tryKith(['run', '-a', APP, `${command} -c "SELECT 1"`]);
      return /authentication failed|not permitted/.test(ran.stderr);
    },
    { withinMs: WAIT_MS, everyMs: 500 },
  );
  expect(await visits(birch, APP)).toBeGreaterThan(1);
});

test('the server survives a crash and restart of its agent', { timeout: TEST_MS }, async () => {
  const [server] = await formationMet(ash, POSTGRESQL, 1);
  const before = await visits(ash, APP);
  cedar.agent.signalAgent('SIGKILL');
  await cedar.agent.exited();
  await cedar.start();
  expect((await formationMet(cedar, POSTGRESQL, 1)).map(({ id }) => id)).toEqual([server?.id]);
  await eventually(() => visits(birch, APP), { withinMs: WAIT_MS });
  expect(await visits(ash, APP)).toBeGreaterThan(before + 1);
});

test("committed data survives a crash of the server's host", { timeout: TEST_MS }, async () => {
  await birch.kith(['providers:run', REDIS, '--peer', 'cedar', '--no-follower']);
  await ash.kith(['addons:create', 'heroku-redis:premium-0', '--wait', '-a', APP]);
  expect(await ash.json(['addons:info', 'heroku-redis', '-a', APP])).toMatchObject({
    plan: { name: `${REDIS}:mini` },
  });
  // Without the user and the database number.
  const bare = `"$(echo "$REDIS_URL" | sed -E 's,//[^:]+,//,; s,/[0-9]+$,,')"`;
  await birch.kith(['run', '-a', APP, `redis-cli -u ${bare} SET cat "Tom's"`]);
  const secure = `redis-cli --tls --insecure -u ${bare} GET cat`;
  expect(await ash.kith(['run', '-a', APP, secure])).toContain("Tom's");
  const before = await visits(ash, APP);
  cedar.kill();
  await cedar.start();
  for (const app of [POSTGRESQL, REDIS]) {
    const [server] = await formationMet(ash, app, 1, () => true, TEST_MS / 3);
    expect(server?.peer.name).toBe('cedar');
  }
  const after = await eventually(() => visits(birch, APP), { withinMs: WAIT_MS });
  expect(after).toBeGreaterThan(before);
  await eventually(async () => (await redis(ash, 'GET', 'cat')).includes("Tom's"), { withinMs: WAIT_MS });
});

test('destroying an add-on drops its database from the server', { timeout: TEST_MS }, async () => {
  const database = new URL(await config('DATABASE_URL')).pathname.slice(1);
  await ash.kith(['addons:destroy', 'DATABASE', '-a', APP, '--confirm', APP]);
  const list = `psql -h 127.0.0.1 -p $PORT -U kith -d postgres -Atc "SELECT datname FROM pg_database"`;
  const exec = [
    'ps:exec',
    '-a',
    POSTGRESQL,
    '-d',
    'server.1',
    '--',
    'bash',
    '-c',
    `PGPASSWORD=$ADMIN_PASSWORD ${list}`,
  ];
  await eventually(
    async () => {
      const { stdout } = await birch.tryKith(exec);
      return stdout.includes('template0') && !stdout.includes(database);
    },
    { withinMs: WAIT_MS, everyMs: 200 },
  );
});

test('restores a destroyed add-on from the trash with its rows and keys', { timeout: TEST_MS }, async () => {
  await ash.kith(['addons:destroy', 'REDIS', '-a', APP, '--confirm', APP]);
  type Trashed = { readonly name: string; readonly bytes: number | null };
  const trash = (): Promise<readonly Trashed[]> => birch.call<readonly Trashed[]>('/kith/addon-trash');
  const kept = await eventually(
    async () => {
      const found = await trash();
      return found.length === 2 && found.every(({ bytes }) => bytes !== null) ? found : null;
    },
    { withinMs: WAIT_MS },
  );
  for (const { name } of kept) await cedar.json(['backups:restore', name]);
  expect(await redis(ash, 'GET', 'cat')).toContain("Tom's");
  const asked = await cedar.kith(['pg:psql', '-a', APP, '-c', 'SELECT count(*) > 6 FROM visits']);
  expect(asked).toMatch(/^ t$/m);
});

test('restores a destroyed app, running and with its data', { timeout: TEST_MS }, async () => {
  await ash.kith(['config:set', `COPY=${await config('DATABASE_URL')}?pool=5`, '-a', APP]);
  await ash.kith(['backups:schedule', 'database', 'DATABASE', '--peer', 'birch', '-a', APP]);
  const names = async () =>
    (await ash.json<{ name: string }[]>(['addons', '-a', APP])).map(({ name }) => name).sort();
  await ash.kith(['ps:wait', '-a', APP]);
  const [before, count] = [await names(), await visits(ash, APP)];
  await ash.kith(['apps:destroy', APP, '--confirm', APP]);
  // This client leaves at once, and another repeats the command.
  await birch.call(`/kith/trash/apps/${APP}/restore`, { method: 'POST', body: '{}' });
  expect(await ash.kith(['apps:restore', APP])).toBe(`Restored ${APP}\n`);
  expect(await visits(ash, APP)).toBe(count + 1);
  expect(await redis(ash, 'GET', 'cat')).toContain("Tom's");
  expect(await config('COPY')).toBe(`${await config('DATABASE_URL')}?pool=5`);
  expect(await names()).toEqual(before);
  const told = await ash.kith(['events', '-a', APP, '--json']);
  // Earlier tests have destroyed each add-on once.
  for (const name of before) expect(told.split(`Destroyed ${name}`)).toHaveLength(2);
});

test(
  'restores a server from a backup on another host when its host is permanently lost',
  { timeout: TEST_MS },
  async () => {
    await ash.kith(['volumes:backup', 'data', '--peer', 'birch', '-a', POSTGRESQL]);
    cedar.kill();
    await ash.kith(['peers:remove', 'cedar', '--force', '--confirm', 'cedar']);
    const advice = `kith volumes:create data -a ${POSTGRESQL}`;
    for (const words of [
      ['volumes', '-a', POSTGRESQL],
      ['volumes:move', 'data', 'ash', '-a', POSTGRESQL],
      ['ps', '-a', POSTGRESQL],
      ['doctor'],
      ['providers:run', POSTGRESQL],
    ]) {
      const told = async (): Promise<boolean> => {
        const { stdout, stderr } = await birch.tryKith(words);
        const said = `${stdout}${stderr}`.replaceAll(/\s+(›\s+)?/g, ' ');
        expect(said).toContain('was on "cedar", which was removed from the cluster');
        expect(said).toContain(advice);
        return true;
      };
      await eventually(told, { withinMs: WAIT_MS, everyMs: 500 });
    }
    const [backup] = await birch.call<readonly VolumeBackupResource[]>(
      `/kith/apps/${POSTGRESQL}/volume-backups`,
    );
    expect(backup?.held_by.map(({ name }) => name)).toEqual(['birch']);
    await ash.kith(['volumes:create', 'data', '--peer', 'ash', '-a', POSTGRESQL]);
    await ash.kith(['volumes:restore', 'data', backup?.id ?? '', '--confirm', 'data', '-a', POSTGRESQL]);
    await birch.kith(['providers:run', POSTGRESQL]);
    const count = ['pg:psql', '-a', APP, '-c', 'SELECT count(*) > 6 FROM visits'];
    expect(await eventually(() => ash.kith(count), { withinMs: WAIT_MS, everyMs: 500 })).toMatch(/^ t$/m);
  },
);
