import { mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import type { Peer } from './peer.ts';

const ROWS = 100_000;

/** Runs local files with `pg:psql` in an app that has a database but no code yet. */
export async function expectSqlFilesToRun(peer: Peer, app: string, cwd: string): Promise<void> {
  const psql = (...words: string[]) => peer.tryKith(['pg:psql', '-a', app, ...words], { cwd });
  const rows = `${'Émile'.repeat(10)}\r\n`.repeat(ROWS);
  mkdirSync(join(cwd, 'my db'), { recursive: true });
  writeFileSync(
    join(cwd, 'my db/all.sql'),
    `\uFEFFCREATE TEMP TABLE cats (name text);\r\nDROP TABLE dogs;\r\nCOPY cats FROM stdin;\r\n${rows}\\.\r\n\\ir more.sql\r\n`,
  );
  writeFileSync(
    join(cwd, 'my db/more.sql'),
    "\\copy cats FROM 'cats.csv' CSV\nSELECT count(*) || '/' || max(length(name)) FROM cats",
  );
  writeFileSync(join(cwd, 'cats.csv'), 'Tom\n');
  const ran = await psql('-f', 'my db/all.sql');
  expect(ran.stderr).toContain('psql:my db/all.sql:2: ERROR');
  expect(ran.stdout).toContain(`${ROWS + 1}/50`);
  expect(ran.status).toBe(0);

  const strict = await psql('-c', '\\set ON_ERROR_STOP on', '-f', 'my db/all.sql');
  expect(strict.status).toBe(3);
  writeFileSync(join(cwd, 'add.sql'), 'INSERT INTO t VALUES (1)');
  const steps = ['-c', 'CREATE TEMP TABLE t (n int)', '-f', 'add.sql', '-f', 'add.sql'];
  expect((await psql(...steps, '-c', "SELECT 'rows=' || count(*) FROM t")).stdout).toContain('rows=2');
  const stopped = await psql('-c', 'TABLE dogs', '-c', "SELECT 'went on'");
  expect([stopped.status, stopped.stdout]).toEqual([1, expect.not.stringContaining('went on')]);

  const exported = `\\copy (SELECT generate_series(1, ${ROWS})) to 'my db/out.csv' csv`;
  writeFileSync(join(cwd, 'my db/out.csv'), '', { mode: 0o640 });
  const { mode } = statSync(join(cwd, 'my db/out.csv'));
  expect((await psql('-c', exported)).status).toBe(0);
  expect(statSync(join(cwd, 'my db/out.csv')).mode).toBe(mode);
  expect((await psql('-c', "\\copy dogs to 'my db/out.csv'")).status).toBe(1);
  expect(readFileSync(join(cwd, 'my db/out.csv'), 'utf8')).toBe(
    Array.from({ length: ROWS }, (_, at) => `${at + 1}\n`).join(''),
  );
  const imported = await psql('-c', 'CREATE TEMP TABLE t (n int)', '-c', "\\copy t from 'my db/out.csv'");
  expect(imported.stdout).toContain(`COPY ${ROWS}`);
  for (const input of ['SELECT 1 \\g (format=csv) out.txt', "\\copy (SELECT 1) to 'out.txt'"]) {
    const lost = await peer.tryKith(['pg:psql', '-a', app], { cwd, input: `${input}\nSELECT 'went on';\n` });
    expect(lost).toMatchObject({ status: 1, stdout: '', stderr: expect.stringContaining('cannot write') });
  }

  const { stdout: seen } = await psql('-c', '\\! env; ls data/postgresql');
  expect(seen).toContain('PGUSER');
  expect(seen).not.toMatch(/ADMIN_PASSWORD|PG_VERSION/);
}
