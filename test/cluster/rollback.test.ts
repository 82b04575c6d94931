// @module-tag postgresql
import { mkdirSync, readdirSync, readFileSync, truncateSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { HistoryResource } from '../../src/api/data/history.ts';
import { query } from '../data/addons/postgres-process.ts';
import { eventually } from '../helpers/eventually.ts';
import { useCluster, WAIT_MS } from './cluster.ts';

const SLOW = { timeout: 480_000 };
const SOON = { timeout: WAIT_MS, interval: 300 };
const SERVER = 'kith-postgresql';

const cluster = useCluster(2);
const ash = cluster.peer('ash');
const nas = join(cluster.dir, 'nas');
let internalHost = '';

async function sql(text: string, addon = 'DATABASE'): Promise<unknown> {
  const config = await ash.call<Record<string, string>>('/apps/blog/config-vars');
  const url = config[`${addon}_URL`];
  if (url === undefined) throw new Error(`No add-on ${addon}`);
  return query(url.replace('kith.internal', internalHost), text);
}

async function words(addon?: string): Promise<string> {
  const read = () => sql('SELECT word FROM words ORDER BY word', addon) as Promise<{ word: string }[]>;
  return (await eventually(read, { withinMs: WAIT_MS, everyMs: 300 })).map(({ word }) => word).join(' ');
}

/** @returns a time after the commit */
async function insert(word: string): Promise<string> {
  await sql(`CREATE TABLE IF NOT EXISTS words (word text); INSERT INTO words VALUES ('${word}')`);
  return new Date().toISOString();
}

function history(): Promise<HistoryResource> {
  return ash.call(`/kith/providers/${SERVER}/history`);
}

function rollBack(to: string, flags = ['--in-place', '--confirm', 'blog']): Promise<string> {
  return ash.kith(['pg:rollback', 'DATABASE', '--to', to, '-a', 'blog', ...flags]);
}

/** Checking a time saves the wait for the next round. */
async function copyWal(): Promise<void> {
  await expect(rollBack(new Date().toISOString(), ['--in-place'])).rejects.toThrow(
    'Confirmation is required',
  );
}

test('rolls a database back into a new add-on', SLOW, async () => {
  await ash.kith(['providers:run', SERVER, '--peer', 'ash', '--no-follower']);
  await expect.poll(history, SOON).toMatchObject({ locations: ['birch'], periods: [{}] });
  internalHost = (
    await ash.kith(['ps:exec', '-d', 'server.1', '-a', SERVER, 'printenv', 'KITH_INTERNAL_HOST'])
  ).trim();
  const early = new Date().toISOString();
  await ash.kith(['apps:create', 'blog', '--no-remote']);
  await ash.kith(['addons:create', SERVER, '--wait', '-a', 'blog']);
  const ant = await insert('ant');
  await insert('bee');
  // No time is available until the history has passed the add-on's creation.
  await expect.poll(() => rollBack(early).catch(String), SOON).toMatch(/did not exist yet[^]*Available/);
  await rollBack(ant, ['--as', 'OLD']);
  expect([await words('OLD'), await words()]).toEqual(['ant', 'ant bee']);
});

test('backs up the running server, and keeps the times that restoring it undoes', SLOW, async () => {
  const file = join(cluster.dir, 'data.tar.zst');
  const started = await sql('SELECT pg_postmaster_start_time()');
  await ash.kith(['volumes:backup', 'data', '--output', file, '-a', SERVER]);
  expect(await sql('SELECT pg_postmaster_start_time()')).toEqual(started);
  const undone = await insert('cat');
  await copyWal();
  await ash.kith(['volumes:restore', 'data', file, '-a', SERVER, '--confirm', 'data']);
  expect(await words()).toBe('ant bee');
  await expect
    .poll(history, SOON)
    .toMatchObject({ periods: [{}, {}], problems: [expect.stringContaining('gap')] });
  expect(JSON.stringify(await ash.call('/kith/doctor'))).toContain('history_incomplete');
  // No commit follows this time.
  await rollBack(undone);
  expect([await words('OLD'), await words()]).toEqual(['ant', 'ant bee cat']);
});

test('follows a switch to the other host without a gap', SLOW, async () => {
  await ash.kith(['pg:follow']);
  await expect
    .poll(() => ash.call(`/kith/providers/${SERVER}/status`), SOON)
    .toMatchObject({ survives: 'manual' });
  await copyWal();
  await ash.kith(['pg:switch', '--peer', 'birch']);
  const to = await insert('cow');
  await sql('DELETE FROM words');
  await rollBack(to);
  expect(await words()).toBe('ant bee cat cow');
  expect((await history()).periods).toHaveLength(2);
});

test('moves to a sealed directory without a gap, and rejects a damaged file', SLOW, async () => {
  mkdirSync(nas);
  await ash.kith(['pg:history:set', `target=birch:${nas}`]);
  await expect
    .poll(history, SOON)
    .toMatchObject({ locations: [`birch:${nas}`, 'birch'], periods: [{}, {}], problems: [] });
  const to = await insert('dog');
  await sql('DROP TABLE words');
  await rollBack(to);
  const file = join(nas, readdirSync(nas).find((name) => name.includes('1.1.wal')) ?? '');
  expect(readFileSync(file, 'latin1')).toMatch(/^age-encryption/);
  truncateSync(file, 200);
  await expect(rollBack(to)).rejects.toThrow('damaged');
  expect(await words()).toBe('ant bee cat cow dog');
});

test('deletes its files and its slot', SLOW, async () => {
  await ash.kith(['pg:history:destroy', '--confirm', SERVER]);
  await expect.poll(history, SOON).toMatchObject({ enabled: false, locations: [] });
  expect([...readdirSync(nas), ...readdirSync(join(cluster.peer('birch').dir, 'history'))]).toEqual([
    '.kith-backups',
  ]);
  expect(await sql('SELECT slot_name FROM pg_replication_slots')).not.toContainEqual({
    slot_name: 'kith_history',
  });
});

test('a backup keeps the rows of unlogged tables, and the server running', SLOW, async () => {
  const file = join(cluster.dir, 'unlogged.tar.zst');
  await sql(`ALTER TABLE words SET UNLOGGED;
    CREATE TABLE users (id int PRIMARY KEY); INSERT INTO users VALUES (1);
    CREATE UNLOGGED TABLE "Log *" (id serial PRIMARY KEY, who int REFERENCES users CHECK (session_user <> 'kith'));
    INSERT INTO "Log *" (who) VALUES (1)`);
  await sql('ALTER TABLE words SET UNLOGGED', 'OLD');
  const started = await sql('SELECT pg_postmaster_start_time()');
  await ash.kith(['volumes:backup', 'data', '--output', file, '-a', SERVER]);
  expect(await ash.kith(['logs', '-a', SERVER])).not.toContain('Stopping the server to back it up');
  expect(await sql('SELECT pg_postmaster_start_time()')).toEqual(started);
  await ash.kith(['volumes:restore', 'data', file, '-a', SERVER, '--confirm', 'data']);
  expect(await words()).toContain('ant bee');
  expect(await words('OLD')).toBe('ant');
  await sql('INSERT INTO "Log *" (who) VALUES (1)');
  expect(await sql('TABLE "Log *"')).toHaveLength(2);
});
