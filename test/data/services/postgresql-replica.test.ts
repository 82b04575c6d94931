// @module-tag postgresql
// Each test leaves the pair in sync for the next.
import { execFileSync } from 'node:child_process';
import { existsSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Client } from 'pg';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { query } from '../addons/postgres-process.ts';
import { eventually } from '../../helpers/eventually.ts';
import { IDLE, Pair, SECRET } from './postgresql-pair.ts';
import type { Copy } from './postgresql-pair.ts';

const WAITING = `FROM pg_stat_activity WHERE wait_event = 'SyncRep'`;
let pair: Pair;

beforeAll(async () => {
  pair = await Pair.make();
});
afterAll(() => pair[Symbol.asyncDispose]());

const add = (word: string) => pair.primary.sql(`INSERT INTO words VALUES ('${word}')`);
const has = (copy: Copy, word: string) => copy.sql(`SELECT '${word}' IN (TABLE words)`);
const untilWaiting = () => eventually(() => pair.primary.sql(`SELECT true ${WAITING}`));
const saying = (text: string) => ({ problem: expect.stringContaining(text) as unknown });

test('never initializes or leads an empty copy', async () => {
  await pair.follower.start();
  await pair.follower.until(pair.lead(), { tag: 'empty' });
  expect(existsSync(join(pair.follower.service.volume, 'postgresql'))).toBe(false);
});

test('gives a running server a follower', async () => {
  await pair.primary.start({ KITH_REPLICATED: 'no' });
  await pair.primary.until(null, { tag: 'leading' });
  await pair.primary.sql(`CREATE TABLE words AS SELECT 'first' AS word`);
  const started = await pair.primary.sql('SELECT pg_postmaster_start_time()');
  await pair.primary.sql(`ALTER SYSTEM SET restore_command = 'sleep 600'`);
  await pair.sync();
  expect(await has(pair.follower, 'first')).toBe(true);
  expect(await pair.follower.sql('SHOW restore_command')).toBe('');
  expect(await pair.primary.sql('SELECT pg_postmaster_start_time()')).toEqual(started);
  expect(pair.primary.service.said + pair.follower.service.said).not.toContain(SECRET);
});

test('observes a follower that was off when the secret changed, and lets it follow again', async () => {
  await pair.follower.kill();
  for (const copy of [pair.primary, pair.follower]) copy.secret = 'c0ffee';
  await pair.primary.dropDriver();
  await pair.primary.until(pair.lead(), { tag: 'leading' });
  const logIn = ({ service }: Copy) =>
    query(`postgres://kith_replication:${SECRET}@127.0.0.1:${service.port}/postgres`, 'SELECT 1');
  const refuses = (copy: Copy) =>
    logIn(copy).then(
      () => false,
      (error) => String(error).includes('authentication failed'),
    );
  await eventually(() => refuses(pair.primary));
  await pair.follower.start();
  await eventually(() => logIn(pair.follower));
  expect(await pair.follower.idlePosition()).toBeGreaterThan(0);
  await pair.sync(false);
  await eventually(() => refuses(pair.follower));
});

test('leaves the script alone while all is well', async () => {
  await pair.sync();
  const before = [pair.primary.messages, pair.follower.messages];
  await pair.sync();
  expect([pair.primary.messages, pair.follower.messages]).toEqual(before);
});

test('undoes ALTER SYSTEM for the settings that make commits wait', async () => {
  await pair.primary.sql(`ALTER SYSTEM SET synchronous_standby_names = ''`);
  await pair.primary.sql('ALTER SYSTEM SET synchronous_commit = off');
  await pair.primary.sql(`ALTER SYSTEM SET work_mem = '5MB'`);
  await pair.primary.sql('SELECT pg_reload_conf()');
  await pair.primary.until(pair.lead(), { link: { isCaughtUp: false } });
  await pair.sync();
  expect(await pair.primary.sql('SHOW synchronous_standby_names')).toBe(`"${pair.name}"`);
  expect(await pair.primary.sql('SHOW synchronous_commit')).toBe('on');
  expect(await pair.primary.sql('SHOW work_mem')).toBe('5MB');
});

test('brings ALTER SYSTEM to the follower, also just before a restart', async () => {
  await eventually(() =>
    pair.sync().then(() => pair.follower.sql(`SELECT current_setting('work_mem') = '5MB'`)),
  );
  await pair.primary.sql('ALTER SYSTEM SET max_files_per_process = 900');
  await pair.follower.start();
  await pair.sync(false);
  expect(await pair.follower.sql('SHOW max_files_per_process')).toBe('900');
});

test('lets a new agent in while apps use all connections', async () => {
  await pair.primary.sql(`CREATE ROLE app LOGIN PASSWORD 'app'; GRANT CONNECT ON DATABASE postgres TO app`);
  await pair.primary.dropDriver();
  const clients: Client[] = [];
  const fill = async (): Promise<void> => {
    const client = new Client(`postgres://app:app@127.0.0.1:${pair.primary.service.port}/postgres`);
    clients.push(client);
    await client.connect();
    await fill();
  };
  await expect(fill()).rejects.toThrow(/reserved/);
  await pair.sync();
  expect(await pair.primary.until(pair.lead(), { fault: 'too_many_clients' })).not.toHaveProperty(
    'cannotWrite',
  );
  await Promise.all(clients.map((client) => client.end()));
});

test('prepares a switch only once the history has the WAL from before the follower', async () => {
  await pair.primary.sql(`SELECT pg_create_physical_replication_slot('kith_history', true)`);
  await pair.primary.sql('SELECT pg_switch_wal()');
  await add('later');
  await pair.primary.dropDriver();
  await pair.sync();
  const flushing = pair.lead({ flushes: true });
  await pair.primary.until(flushing, { link: { isCaughtUp: true } });
  expect(await pair.primary.until(flushing, { tag: 'leading' })).toMatchObject({ isFlushed: false });
  await pair.primary.sql(`SELECT pg_replication_slot_advance('kith_history', pg_current_wal_flush_lsn())`);
  await pair.primary.until(flushing, { isFlushed: true });
});

test('switches without a rewind, while the receiver hangs', async () => {
  await add('switched');
  await pair.primary.until(pair.lead({ flushes: true }), { isFlushed: true });
  const position = await pair.primary.idlePosition();
  pair.split();
  await pair.follower.until(pair.follow(), { position });
  await eventually(() =>
    pair.follower.sql(`SELECT true FROM pg_stat_activity WHERE wait_event ILIKE 'LibpqWalReceiverConnect'`),
  );
  await pair.promote(false);
  expect(await has(pair.primary, 'switched')).toBe(true);
  await pair.sync(false);
  expect(await pair.follower.sql('SELECT count(*)::int FROM pg_replication_slots')).toBe(0);
});

test('reports a silent follower, and releases commits only on order', async () => {
  pair.split();
  const commit = add('released');
  await untilWaiting();
  const positive = expect.toSatisfy((value: number) => value > 0) as unknown;
  await pair.primary.until(pair.lead(), { link: { lagBytes: positive, silentMs: positive } });
  await pair.primary.until(pair.lead({ waits: false }), { tag: 'leading' });
  await commit;
  await pair.primary.until(pair.lead(), { link: { isCaughtUp: false } });
  await pair.sync(false);
});

test('loses only cancelled and asynchronous commits in a failover, and rewinds the old primary', async () => {
  await add('acknowledged');
  pair.split();
  await pair.primary.sql(`SET synchronous_commit = off; INSERT INTO words VALUES ('asynchronous')`);
  const cancelled = add('cancelled');
  await eventually(() => pair.primary.sql(`SELECT pg_cancel_backend(pid) ${WAITING}`));
  await cancelled;
  const waiting = expect(add('waiting')).rejects.toThrow(/terminat/);
  await untilWaiting();
  await pair.promote();
  pair.route();
  await pair.follower.until(pair.follow(false), saying('changes that the primary lacks'));
  await waiting;
  await pair.primary.until(pair.lead(), { link: null });
  pair.follower.service.said = '';
  await pair.sync();
  expect(pair.follower.service.said).not.toContain('Copying');
  for (const copy of [pair.primary, pair.follower]) {
    const found = ['acknowledged', 'asynchronous', 'cancelled', 'waiting'].map((word) => has(copy, word));
    expect(await Promise.all(found)).toEqual([true, false, false, false]);
  }
});

test('ends the dyno after a crash, and then waits for a new order', async () => {
  process.kill(
    Number(await pair.primary.sql(`SELECT pid FROM pg_stat_activity WHERE backend_type = 'walwriter'`)),
    'SIGKILL',
  );
  await eventually(() => /shutting down because "?restart_after_crash/.test(pair.primary.service.said));
  await pair.primary.start();
  await pair.primary.until(null, { tag: 'idle' });
  await expect(pair.primary.sql('SELECT')).rejects.toThrow(/ECONNREFUSED/);
  expect(await pair.primary.idlePosition()).toBeGreaterThanOrEqual(await pair.follower.idlePosition());
  await pair.sync(false);
});

test('promotes a follower that restarted without a primary, with all that it had flushed', async () => {
  await pair.follower.sql('SELECT pg_wal_replay_pause()');
  await pair.primary.sql('SELECT pg_switch_wal()');
  const before = Number(
    await pair.primary.sql(
      `INSERT INTO words VALUES ('flushed') RETURNING pg_current_wal_insert_lsn() - '0/0'`,
    ),
  );
  pair.split();
  await pair.primary.start();
  await pair.follower.start();
  expect(await pair.follower.idlePosition()).toBeGreaterThan(before);
  await pair.follower.until(pair.follow(false), { tag: 'following', isStreaming: false });
  await pair.promote();
  expect(await has(pair.primary, 'flushed')).toBe(true);
  await pair.sync();
});

test('promotes a follower that cannot answer queries without its primary', async () => {
  // With over 64 open subtransactions, a standby cannot tell which rows are visible.
  const client = new Client(pair.primary.url).on('error', () => {});
  await client.connect();
  await client.query(`BEGIN; ${`SAVEPOINT s; INSERT INTO words VALUES ('open');`.repeat(70)}`);
  await pair.primary.sql('CHECKPOINT');
  await add('hidden');
  await eventually(() => has(pair.follower, 'hidden'));
  await pair.follower.sql('CHECKPOINT');
  pair.split();
  await pair.follower.start();
  await pair.follower.idlePosition();
  await expect(pair.follower.sql('SELECT')).rejects.toThrow(/database system|ECONNREFUSED/);
  await pair.promote();
  expect(await has(pair.primary, 'hidden')).toBe(true);
  await pair.sync();
});

test('rebuilds indexes at a promotion if the primary had other libraries or another architecture', async () => {
  await pair.primary.sql('CREATE INDEX sorted ON words (word COLLATE "en-x-icu")');
  await pair.primary.sql(`COMMENT ON ROLE kith_replication IS 'glibc 1.0'`);
  const file = `SELECT pg_relation_filenode('sorted')`;
  const before = await pair.primary.sql(file);
  await pair.primary.sql(`CREATE EXTENSION pg_trgm; CREATE TABLE texts (body text);
    CREATE INDEX trigrams ON texts USING gist (body gist_trgm_ops); COMMENT ON TABLESPACE pg_default IS 'riscv64'`);
  const trigramFile = `SELECT pg_relation_filenode('trigrams')`;
  const trigramsBefore = await pair.primary.sql(trigramFile);
  await pair.switchOver();
  expect(await pair.primary.sql(trigramFile)).not.toBe(trigramsBefore);
  expect(await pair.primary.sql(file)).not.toBe(before);
  await pair.sync(false);
});

test.each([
  ['grows', '1024', '408'],
  ['shrinks', '512', '208'],
])('%s and changes its password, with the follower first', async (password, memory, connections) => {
  pair.follower.service.password = password;
  await pair.follower.start({ KITH_MEMORY_MIB: memory });
  await pair.sync(false);
  await pair.switchOver();
  await pair.sync(false);
  expect(await pair.primary.sql('SHOW max_connections')).toBe(connections);
  expect(await pair.primary.sql('SHOW ssl')).toBe('on');
  await add(password);
  pair.follower.service.password = password;
  await eventually(() => pair.follower.step(pair.follow()).then(() => has(pair.follower, password)));
});

test('caps the slot by free space, and copies a follower that lost it', async () => {
  await pair.follower.kill();
  pair.primary.replace('df', 'echo 200 200; exit');
  await pair.primary.start();
  const alone = pair.lead({ waits: false });
  await pair.primary.until(alone, { tag: 'leading' });
  pair.primary.replace('df', '');
  expect(await pair.primary.sql('SHOW max_slot_wal_keep_size')).toBe('32MB');
  await eventually(async () => {
    await pair.primary.sql('SELECT pg_switch_wal(); CHECKPOINT');
    return pair.primary.sql(`SELECT wal_status = 'lost' FROM pg_replication_slots`);
  });
  await pair.primary.sql('SELECT pg_switch_wal(); CHECKPOINT');
  await eventually(() =>
    pair.primary
      .step(alone)
      .then(() => pair.primary.sql(`SELECT wal_status = 'reserved' FROM pg_replication_slots`)),
  );
  pair.follower.replace('df', 'echo 100 100; exit');
  await pair.follower.start();
  await pair.follower.until(pair.follow(), { tag: 'following', ...saying('disk') });
  pair.follower.replace('df', '');
  await pair.sync();
  expect(pair.follower.service.said).toContain('too far behind');
  expect(pair.follower.service.said).not.toContain('It is kept');
});

test('counts as empty after a kill during a rewind or a copy, and finishes later', async () => {
  pair.split();
  await pair.primary.sql(`SET synchronous_commit = local; INSERT INTO words VALUES ('diverged')`);
  await pair.promote();
  pair.route();
  const { follower } = pair;
  const killAt = (pattern: string): string => `[[ "$*" != ${pattern} ]] || { echo Killed; kill -KILL 0; }`;
  const untilKilled = () =>
    eventually(
      () => follower.service.said.includes('Killed') || follower.step(pair.follow()).then(() => false),
    );
  follower.replace('sync', killAt('--file-system*postgresql'));
  follower.replace('mv', killAt('*.copy*'));
  await follower.start();
  await untilKilled();
  await follower.start();
  await follower.until(pair.lead(), { tag: 'empty' });
  const badPages = join(pair.primary.service.volume, 'postgresql', 'kith-pages-bad');
  // No scan clears a mark that names a file.
  writeFileSync(badPages, 'PG_VERSION\n');
  await follower.until(pair.follow(), { problem: expect.stringContaining('its data is damaged') });
  expect(readdirSync(join(follower.service.volume, 'postgresql'))).toContain('base');
  rmSync(badPages, { force: true });
  await untilKilled();
  follower.replace('sync', '');
  follower.replace('mv', '');
  await follower.start();
  await pair.sync(false);
  expect(await has(follower, 'diverged')).toBe(false);
});

test.each([
  ['is behind it', 0],
  ['has written past it', 3],
])("keeps a follower's data if a restored primary %s", async (_, segments) => {
  const kept = () => readdirSync(pair.follower.service.volume).filter((name) => name.includes('-kept-'));
  const before = kept().length;
  const inVolume = (script: string) =>
    execFileSync('sh', ['-c', script], { cwd: pair.primary.service.volume });
  await pair.primary.idlePosition();
  inVolume('cp -a postgresql image');
  await pair.sync(false);
  await pair.primary.sql('SELECT pg_switch_wal()');
  await pair.primary.sql('CREATE TABLE later AS SELECT generate_series(1, 20000)');
  await pair.follower.idlePosition();
  await pair.primary.idlePosition();
  inVolume('rm -r postgresql && mv image postgresql');
  await pair.primary.start();
  await pair.primary.until(pair.lead({ waits: false }), { tag: 'leading' });
  for (let count = 0; count < segments; count += 1)
    await pair.primary.sql("SELECT pg_logical_emit_message(true, 'test', ''), pg_switch_wal()");
  await pair.sync();
  expect(kept()).toHaveLength(before + 1);
  expect(pair.follower.service.said).toContain('commits that the primary lacks');
});

test('replaces the data of another major version', async () => {
  await pair.follower.kill();
  writeFileSync(join(pair.follower.service.volume, 'postgresql', 'PG_VERSION'), '9\n');
  await pair.follower.start();
  await pair.follower.until(IDLE, { tag: 'empty', ...saying('requires PostgreSQL 9') });
  await pair.sync();
});

test('stops while its follower is dead', async () => {
  pair.split();
  await pair.primary.idlePosition();
  await pair.sync(false);
  pair.split();
  expect(await pair.primary.service.stop()).toBe(0);
  await pair.primary.start();
  await pair.sync(false);
});

test("drops a former follower's slot once it cannot return, and no other", async () => {
  await pair.follower.idlePosition();
  await pair.primary.sql(`SELECT pg_create_physical_replication_slot('other')`);
  await eventually(async () => {
    await pair.primary.step(pair.lead({ follower: 'next', former: pair.name, waits: false }));
    return pair.primary.sql('SELECT count(*) = 3 FROM pg_replication_slots');
  });
  await eventually(async () => {
    await pair.primary.step(pair.lead({ follower: null, waits: false }));
    return pair.primary.sql(`SELECT array_agg(slot_name) = '{other}' FROM pg_replication_slots`);
  });
});

test('starts a copy alone only if the agent says so, and then treats it as another server', async () => {
  await pair.follower.kill();
  expect(await pair.follower.service.failure()).toContain('another host may have newer data');
  await pair.follower.start({ KITH_REPLICATED: 'no' });
  await pair.follower.until(null, { tag: 'leading' });
  expect(
    await pair.follower.sql(`INSERT INTO words VALUES ('alone') RETURNING to_regrole('kith_replication')`),
  ).toBeNull();
  await pair.promote();
  pair.route();
  await pair.follower.until(pair.follow(false), saying('another server'));
});
