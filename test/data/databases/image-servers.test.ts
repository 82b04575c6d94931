import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { describe, expect, test } from 'vitest';
import {
  mustKnowDatabase,
  pairDatabases,
  planRestore,
} from '../../../src/data/databases/images/plan-sql-restore.ts';
import { fitScript } from '../../../src/data/databases/images/postgres-script.ts';
import { databaseOfTrashed, trashedDumpName } from '../../../src/data/databases/images/trashed-dump.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import type { OwnedVolume } from '../../../src/ledger/volumes/tied-volumes.ts';
import { imageServersOf, type Unseal } from '../../../src/lib/databases/image-servers.ts';
import { bareApp } from '../../helpers/bare-app.ts';

type Shape = { image?: string; exposed?: number[]; command?: string[]; files?: Record<string, string> };

const unseal: Unseal = (_key, sealed) => Buffer.from(sealed).toString();
const SHOP = {
  MYSQL_DATABASE: 'shop',
  MYSQL_USER: 'shop',
  MYSQL_PASSWORD: 'one',
  MYSQL_ROOT_PASSWORD: 'two',
};

function owned(
  vars: Record<string, string>,
  { image, exposed = [], command, files = {} }: Shape,
): OwnedVolume {
  const config = new Map(Object.entries(vars).map(([key, value]) => [key, { value: Buffer.from(value) }]));
  const line = command === undefined ? null : JSON.stringify(command);
  const origin = { image, commands: { worker: line } };
  const slug = { format: 'image', exposed, origin, processTypes: { worker: line ?? '["start"]' } };
  const volumes = [
    { id: 'a', name: 'settings', mount: { type: 'worker', path: '/etc/mysql/conf.d' } },
    { id: 'b', name: 'data', mount: { type: 'worker', path: '/var/lib/mysql' } },
  ];
  const sealedFiles = Object.entries(files).map(
    ([path, content]) => [path, { content: Buffer.from(btoa(content)) }] as const,
  );
  const app = bareApp({
    config,
    current: 'r',
    releases: new Map([['r', { config, slug: image === undefined ? null : slug }]]),
    volumes: new Map(volumes.map((volume) => [volume.id, volume])),
    containers: new Map([['worker', { files: new Map(sealedFiles) }]]),
  } as unknown as Partial<App>);
  return { app, volume: volumes[1] as never };
}

const serverOf = (vars: Record<string, string>, shape: Shape) =>
  imageServersOf(owned(vars, shape).app, unseal)[0];

describe('recognizing a server', () => {
  test("finds its engine, port, data's volume and login", () => {
    expect(serverOf(SHOP, { image: 'mariadb:11', command: ['--port=3307'] })).toMatchObject({
      engine: 'mysql',
      port: 3307,
      volume: { name: 'data' },
      login: { user: 'shop', password: 'one', database: 'shop', admin: { password: 'two' } },
    });
    expect(
      serverOf({ POSTGRES_PASSWORD: 'x' }, { image: 'ghcr.io/a/own:1', exposed: [5432] })?.login,
    ).toMatchObject({ user: 'postgres', database: 'postgres' });
  });

  test('reads passwords from files, and knows no random one', () => {
    const vars = {
      MARIADB_USER: 'a',
      MARIADB_PASSWORD_FILE: '/run/secrets/a',
      MARIADB_RANDOM_ROOT_PASSWORD: '1',
    };
    expect(serverOf(vars, { image: 'mariadb', files: { '/run/secrets/a': 'pear\n' } })?.login).toMatchObject({
      password: 'pear',
      admin: { password: null },
    });
    expect(serverOf(vars, { image: 'mariadb' })?.login.password).toBeNull();
  });

  test.each<Shape>([
    { image: 'nextcloud', exposed: [80] },
    { image: 'edoburu/pgbouncer', exposed: [5432] },
    { image: 'postgres', command: ['sh', '-c', 'while true; do pg_dump -U postgres; done'] },
  ])('does not take a client for a server: $image', (shape) => {
    expect(serverOf({ ...SHOP, POSTGRES_PASSWORD: 'x' }, shape)).toBeUndefined();
  });
});

describe('restoring into another app', () => {
  const live = owned(SHOP, { image: 'mariadb' });
  const plan = (from: OwnedVolume | null, into: OwnedVolume) => planRestore(from, into, () => unseal);

  test('uses files only if the logins are the same', () => {
    expect(plan(live, owned(SHOP, { image: 'mariadb' })).tag).toBe('files');
    for (const key of Object.keys(SHOP))
      expect(plan(live, owned({ ...SHOP, [key]: 'other' }, { image: 'mariadb' })).tag).toBe('sql');
    expect(plan(null, live)).toMatchObject({ tag: 'sql', source: null });
  });

  test('refuses another engine, and an app without code', () => {
    expect(() => plan(live, owned({}, { image: 'postgres' }))).toThrow('which runs PostgreSQL');
    expect(() => plan(live, owned({ ...SHOP, MYSQL_PASSWORD: 'new' }, {}))).toThrow('has no server yet');
  });

  test('lets an archive fill a volume before the first deploy, with a warning', () => {
    expect(plan(null, owned(SHOP, {}))).toEqual({
      tag: 'files',
      warnings: [expect.stringContaining('passwords')],
    });
    expect(plan(null, owned({}, {}))).toEqual({ tag: 'files', warnings: [] });
  });

  test('renames only the main database, and does not guess which that is', () => {
    const target = { present: ['test'], main: 'test' };
    expect(pairDatabases({ ...target, copied: ['logs', 'shop'], copiedMain: 'shop' })).toEqual([
      ['shop', 'test'],
      ['logs', 'logs'],
    ]);
    expect(pairDatabases({ ...target, copied: ['shop'], copiedMain: null })).toEqual([['shop', 'test']]);
    expect(() => pairDatabases({ ...target, copied: ['logs', 'shop'], copiedMain: null })).toThrow(
      'Cannot tell',
    );
    expect(() => pairDatabases({ ...target, copied: ['shop', 'test'], copiedMain: 'shop' })).toThrow(
      'Cannot tell',
    );
    expect(() => pairDatabases({ ...target, copied: [], copiedMain: 'shop' })).toThrow('no tables');
  });

  test("a dump in the trash keeps its database's name", () => {
    expect(databaseOfTrashed(trashedDumpName('a/b +ü'))).toBe('a/b +ü');
    expect(databaseOfTrashed('shop.sql.zst')).toBeNull();
  });
});

describe('a script of pg_dump', () => {
  const FUNCTION = 'CREATE PROCEDURE p() AS $_$\nCOMMIT;\n\\connect x\nGRANT $$;\n$_$;\n';
  const ROWS = 'COPY public.posts (title) FROM stdin;\nCOMMIT;\n\\\\.\n\\.\n';
  const dumpOf = (body: string): string =>
    `--\n-- PostgreSQL database dump\n${body}-- PostgreSQL database dump complete\n`;
  const fit = (dump: string, rowsOf: string[] | null = null, size = 7): Promise<string> => {
    const bytes = Buffer.from(dump);
    const chunks = Array.from({ length: Math.ceil(bytes.length / size) }, (_, at) =>
      bytes.subarray(at * size, (at + 1) * size),
    );
    return text(Readable.from(fitScript(Readable.from(chunks), rowsOf)));
  };

  test.each([1, 7, 4_096])(
    'loses accounts and commits, but no row or function (chunks of %i)',
    async (size) => {
      const dropped =
        'DROP TABLE public.posts;\n\\restrict k\nBEGIN;\nALTER TABLE a OWNER TO b;\nGRANT ALL\n ON a TO b;\nCOMMIT;\n';
      expect(await fit(`\ufeff${dumpOf(dropped + FUNCTION + ROWS)}`, null, size)).toBe(
        `${'\n'.repeat(9)}${FUNCTION}${ROWS}\n\n`,
      );
    },
  );

  test('replaces the rows of single tables', async () => {
    const dump = dumpOf(`${FUNCTION}${ROWS}COPY public.notes (id) FROM stdin;\n7\n\\.\n`);
    expect((await fit(dump, ['posts'])).trim()).toBe(`DELETE FROM ONLY public.posts; ${ROWS}`.trim());
    await expect(fit(dump, ['post'])).rejects.toThrow('rows of "post"');
  });

  test('sets only the sequences that the restored tables own', async () => {
    const setval = "SELECT pg_catalog.setval('tenant.posts_id_seq', 7, true);\n";
    expect(await fit(dumpOf(ROWS + setval), ['posts'])).toMatch(
      /setval\(objid, 7, true\).*to_regclass\('tenant.posts_id_seq'\).*IN \('public.posts'::regclass\)/,
    );
  });

  test.each([
    [FUNCTION, false],
    [ROWS, true],
  ])('tells whether it has rows (%#)', async (body, hasRows) => {
    const contents = { tables: new Set<string>(), hasRows: false };
    await text(Readable.from(fitScript(Readable.from([Buffer.from(dumpOf(body))]), null, contents)));
    expect(contents.hasRows).toBe(hasRows);
  });

  test.each([
    [dumpOf(ROWS).slice(0, 70), 'cut off'],
    [dumpOf('\\connect a\n\\connect b\n'), 'several databases'],
    [dumpOf('\\! ls\n'), 'of psql'],
    ['CREATE TABLE a ();\n', 'not a dump'],
    ['', 'not a dump'],
  ])('refuses %j', async (dump, why) => {
    await expect(fit(dump)).rejects.toThrow(why);
  });
});

test('a single table comes only from a database that is known', () => {
  expect(() => mustKnowDatabase(['a', 'b'], null)).toThrow('it has a, b');
  expect(() => mustKnowDatabase(['a', 'b'], 'postgres')).toThrow('it has a, b');
  expect(() => mustKnowDatabase(['a', 'b'], 'b')).not.toThrow();
  expect(() => mustKnowDatabase(['a'], null)).not.toThrow();
});
