import { mkdirSync, readFileSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import { once } from 'node:events';
import { join } from 'node:path';
import { pino } from 'pino';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { openStore } from '../../agent/hosts/store/store.ts';
import { ROOT } from '../../scripts/lib/agent-process.ts';
import { must, run } from '../../scripts/lib/kith.ts';
import type { ClusterResource } from '../../src/api/hosts/cluster.ts';
import { decodeOp } from '../../src/ledger/codec.ts';
import { readBody } from '../../src/ledger/op-body.ts';
import { eventually } from '../helpers/eventually.ts';
import { answers, deploy, formationMet, writeApp } from './apps.ts';
import { Cluster, inviteOf, WAIT_MS } from './cluster.ts';
import type { Installation } from './peer.ts';
import { Repo } from './repo.ts';
import { fixture, unpackAgent } from './old-agents.ts';
import { OLDEST_FORMAT } from '../../src/ledger/format.ts';

/** See `docs/internals/formats.md`. */
export const VERSIONS = [
  1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20, 21, 22, 23,
] as const;
/** The address that URLs in the fixtures point to. See `test/fixtures/make-data.ts`. */
const OUTSIDE = { host: '127.83.41.7', port: 16_514 } as const;
const LONG = { timeout: 480_000 };
/** Built-in descriptions as the fixtures recorded them, each with its current wording. */
const REWORDED: ReadonlyMap<unknown, string> = new Map([
  [
    'The setting port has no effect, because blog does not run an image',
    'The setting port has no effect, because it was set for an image. To apply it: kith ps:set web port=80 -a blog',
  ],
  [
    'Memory and load of every dyno in the log, every 20 seconds',
    "Log each dyno's memory use and load every 20 seconds",
  ],
  [
    'Rename, transfer and destroy the app, and say who may do what with it',
    'Rename, transfer and destroy the app, and manage access to it',
  ],
  [
    'postgres://ADMIN:PASSWORD@HOST:5432/postgres, of a role that may make roles and databases',
    'postgres://ADMIN:PASSWORD@HOST:5432/postgres, for a role that can create roles and databases',
  ],
  [
    'redis://:PASSWORD@HOST:6379, of a user that may do everything',
    'redis://:PASSWORD@HOST:6379, for a user with full permissions',
  ],
]);

/** The op kinds that a version supports, according to the table in `docs/internals/formats.md`. */
function kindsOf(version: number): readonly string[] {
  const rows = readFileSync(join(ROOT, 'docs', 'internals', 'formats.md'), 'utf8').split('\n');
  const known = rows.filter((row) => /^\| \d+ \|/.test(row) && Number(row.split('|')[1]) <= version);
  const kinds = known.map((row) => row.split('|')[4]).join();
  return [...kinds.matchAll(/`([^`]+)`/g)].map(([, kind = '']) => kind);
}

/** Declares the tests in which today's agent opens an earlier version's data, and works beside the previous release. */
export function testVersion(version: number, installation?: Installation): void {
  const cluster = new Cluster(2, {}, installation);
  const ash = cluster.peer('ash');
  const birch = cluster.peer('birch');
  let outside: Server;

  beforeAll(async () => {
    outside = createServer((request, response) => {
      request.resume();
      response.writeHead(204).end();
    });
    // Two test files may listen at once.
    outside.listen({ ...OUTSIDE, reusePort: true });
    await once(outside, 'listening');
  });
  afterAll(() => void outside.close());

  beforeAll(async () => {
    mkdirSync(ash.dir, { mode: 0o700 });
    must(await run('tar', ['--extract', '--zstd', '--file', fixture(`data-${version}`), '-C', ash.dir]));
  });
  afterEach(({ task }) => {
    if (task.result?.state === 'fail') cluster.reportFailure(task.name);
  });
  afterAll(() => cluster[Symbol.dispose]());

  test('the fixture contains every op kind of its version, and all of them can be read', async () => {
    await using store = await openStore(join(ash.dir, 'store'), pino({ level: 'silent' }));
    const kinds = new Set<string>();
    const unread: string[] = [];
    for await (const bytes of store.all((key, reason) => unread.push(`${key}: ${reason}`))) {
      const { op } = decodeOp(bytes);
      kinds.add(op.kind);
      const reading = readBody(op);
      if (reading.tag !== 'body') unread.push(`${op.kind}: ${reading.tag}`);
    }
    expect(unread).toEqual([]);
    expect([...kinds].toSorted()).toEqual(kindsOf(version).toSorted());
  });

  test('an agent opens old data and returns the same API responses as the old agent', LONG, async () => {
    const said = JSON.parse(
      readFileSync(join(ash.dir, 'said.json'), 'utf8'),
      (_, value: unknown) => REWORDED.get(value) ?? value,
    ) as Record<string, unknown>;
    expect(Object.keys(said).length).toBeGreaterThan(40);
    await ash.start();
    for (const [path, expected] of Object.entries(said)) {
      const all = await ash.call<unknown>(path);
      // Later versions offer more features and providers.
      const now = /\/(?:features|providers)$/.test(path)
        ? (all as { id: string }[]).filter(({ id }) => JSON.stringify(expected).includes(id))
        : all;
      expect.soft({ path, says: lasting(now) }).toMatchObject({ path, says: lasting(expected) });
    }
    const { problems } = await ash.call<{ problems: readonly string[] }>('/kith/apps/blog/verify');
    expect(problems).toEqual([]);
    await answers(ash, 'blog', /^one web\.1 Howdy$/);
    if (version < 5) return;
    const repo = await Repo.create(join(cluster.dir, 'other'), { file: '' });
    expect(await repo.refsAt(ash, 'pushed')).toContain('refs/heads/main');
  });

  test.runIf(version <= 23)('the migration turns on what the cluster lacked', LONG, async () => {
    const settings = async () => (await ash.call<ClusterResource>('/kith/cluster')).settings ?? {};
    await eventually(async () => Object.values(await settings()).every(Boolean), { withinMs: WAIT_MS });
    // The last fixtures had the settings, and turned one rule off.
    const events = async () => JSON.stringify(await ash.call('/kith/events'));
    await eventually(async () => /Turned on the setting/i.test(await events()), { withinMs: WAIT_MS });
  });

  test('the old app takes new vars, and a new app can be deployed', LONG, async () => {
    await ash.kith(['config:set', 'GREETING=Moin', '-a', 'blog']);
    await answers(ash, 'blog', /^one web\.1 Moin$/);
    await deploy(ash, 'later', writeApp(join(cluster.dir, 'later'), 'later'));
    await answers(ash, 'later', /^later web/);
  });

  if (version < OLDEST_FORMAT) return;

  test('old and current agents deploy and serve through each other', LONG, async () => {
    const old = await unpackAgent(version, join(cluster.dir, 'old'));
    await birch.start({
      args: ['--join', await inviteOf(ash)],
      program: join(old, 'cli', 'kith'),
    });
    await cluster.allAlive();
    for (const [peer, other, app] of [
      [ash, birch, 'new-made'],
      [birch, ash, 'old-made'],
    ] as const) {
      await deploy(peer, app, writeApp(join(cluster.dir, app), app));
      // One host may take both dynos while the other is busy.
      await eventually(
        async () => {
          await peer.kith(['ps:scale', 'web=1', '-a', app]);
          for (const asked of [peer, other]) await formationMet(asked, app, 1);
          await other.kith(['ps:scale', 'web=2', '-a', app]);
          const dynos = await formationMet(peer, app, 2);
          return new Set(dynos.map((dyno) => dyno.peer.id)).size === 2;
        },
        { withinMs: WAIT_MS },
      );
      for (const asked of [peer, other]) await answers(asked, app, new RegExp(`^${app} web`));
    }
    await birch.kith(['config:set', 'GREETING=Servus', '-a', 'blog']);
    await eventually(
      async () => (await ash.call<Record<string, string>>('/apps/blog/config-vars'))['GREETING'] === 'Servus',
      { withinMs: WAIT_MS },
    );
    for (const peer of [ash, birch]) await answers(peer, 'blog', /^one web\.1 Servus$/);
  });
}

/** Removes values that vary by host, caller or time: the agent's ports, secrets in links, and Docker details. */
function lasting(answer: unknown): unknown {
  const text = JSON.stringify(answer)
    // Redis has had these further plans since format 14.
    .replace('"plans":["mini","medium","large"]', '"plans":["mini"]')
    .replace(/(localhost|127\.0\.0\.1):\d+/g, '$1')
    .replace(/(\/output\/|\?resource_id=)[^"]*/g, '$1');
  return JSON.parse(text, function (this: object, key, value: unknown) {
    const explainsRuntime = 'runtime' in this && (key === 'message' || key === 'hint');
    return key === 'engine' || key === 'best_url' || explainsRuntime ? undefined : value;
  });
}
