/* What Kith sends to PostgreSQL. `test/data/addons/postgres-restore.test.ts` shows what a real server does with it. */
import { PassThrough, Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { Client } from 'pg';
import { afterEach, expect, test, vi } from 'vitest';
import { lockOutLogins } from '../../../agent/data/databases/postgres/postgres-lock-out.ts';
import { restoreAddon, type Restore } from '../../../agent/data/databases/postgres/postgres-restore.ts';
import { rolesOf } from '../../../agent/data/databases/postgres/postgres-roles.ts';
import { PostgresServer } from '../../../agent/data/databases/postgres/postgres-server.ts';
import type { ServerDyno } from '../../../agent/data/databases/server-dyno.ts';
import { addonId } from '../../ledger/addon-builders.ts';

const ADMIN = new URL('postgres://admin@server.invalid/postgres');
const { signal } = new AbortController();

afterEach(() => void vi.restoreAllMocks());

/** Records queries and programs. Each program reads its input, and then ends with `failure`. */
function recordingServer(failure: string | null = null) {
  const queries: string[] = [];
  const ran = { user: '', args: '', input: '' };
  const rows = ['vector', 'file_fdw'].map((name) => ({ name, needsSuperuser: true, owner: null }));
  const client: Record<'connect' | 'end' | 'query', (sql: never) => unknown> = Client.prototype;
  for (const method of ['connect', 'end'] as const)
    vi.spyOn(client, method).mockImplementation(async () => {});
  vi.spyOn(client, 'query').mockImplementation(async (sql: string) => {
    queries.push(sql);
    return { rows: [{ extensions: rows, tables: [], roles: [], isSuper: true }] };
  });
  const dyno: ServerDyno = {
    async start(_program, args, env) {
      const stdin = new PassThrough();
      const ended = text(stdin).then((input) => {
        Object.assign(ran, { user: env['PGUSER'], args: args.join(' '), input });
        return failure;
      });
      return { stdin, stdout: Readable.from([]), ended, kill() {} };
    },
  };
  const restore = (extension: string, how: Partial<Restore> = {}, start = '--') => {
    const dump = `${start}\n-- Name: ${extension}; Type: EXTENSION; \n--\n\nCREATE EXTENSION ${extension};\n`;
    const place = { url: new URL('postgres://app@server.invalid/blog'), dyno };
    const admin = new PostgresServer(ADMIN.href, (url) => new URL(url));
    return restoreAddon(
      { place, admin, resets: true, isOwnDump: false, ...how },
      Readable.from([Buffer.from(dump)]),
      signal,
    );
  };
  const creator = () => queries.find((sql) => sql.startsWith('CREATE FUNCTION'));
  return { queries, ran, dyno, restore, creator };
}

test('a dump runs as the app in one transaction, and keeps objects that it lacks', async () => {
  const { restore, ran } = recordingServer();
  await restore('vector', { resets: false }, 'PGDMP\x01\x0e\0');
  expect(ran.user).toBe('app');
  expect(ran.args).toContain('--single-transaction');
  expect(ran.args).not.toContain('DROP OWNED');
});

test("a script cannot use psql's commands, and stops at its first error", async () => {
  const { restore, ran } = recordingServer();
  await restore('vector', { resets: true });
  expect(ran.input).toMatch(/^\\restrict \w{64}\n/);
  expect(ran.args).toMatch(/^--command=BEGIN.*DROP OWNED.*ON_ERROR_STOP=1/s);
});

test('only a dump that Kith has made may create an unlisted extension', async () => {
  const { restore, creator } = recordingServer();
  await expect(restore('file_fdw')).rejects.toThrow('apps may not create');
  expect(creator()).toBeUndefined();
  await restore('file_fdw', { isOwnDump: true });
  expect(creator()).toContain('file_fdw');
});

test("the superuser's function accepts only the planned names, and is dropped even after a failure", async () => {
  const { restore, creator, queries } = recordingServer('syntax error');
  await expect(restore('vector')).rejects.toThrow('syntax error');
  expect(creator()).toContain("IF wanted IN (''vector'') THEN");
  expect(queries.at(-1)).toMatch(/^DROP FUNCTION IF EXISTS pg_catalog\.kith_create_extension_/);
});

test("the superuser never uses the app's search path", async () => {
  const { restore, creator, queries } = recordingServer();
  await restore('vector');
  expect(queries[0]).toBe('SET search_path = pg_catalog');
  expect(creator()).toContain('SECURITY DEFINER SET search_path = pg_catalog, pg_temp');
});

test('a lock-out disables every login and its password before it ends their sessions', async () => {
  const { dyno, ran } = recordingServer();
  const addons = [addonId(1), addonId(2)];
  await lockOutLogins(dyno, ADMIN, addons, signal);
  const logins = `ANY ('{${addons.flatMap((addon) => rolesOf(addon).logins).join()}}')`;
  expect(ran.input.replaceAll(logins, 'LOGINS')).toMatch(
    /NOLOGIN PASSWORD NULL.*rolname = LOGINS \\gexec\n.*pg_terminate_backend.*usename = LOGINS/,
  );
});

test('a lock-out fails if one of its statements fails', async () => {
  const { dyno, ran } = recordingServer('permission denied');
  await expect(lockOutLogins(dyno, ADMIN, [addonId(1)], signal)).rejects.toThrow('permission denied');
  expect(ran.args).toContain('ON_ERROR_STOP=1');
});
