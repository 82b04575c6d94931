import type { ServerResponse } from 'node:http';
import { expect, test } from 'vitest';
import type { ReleaseResource } from '../../src/api/deploys/release.ts';
import { dynoOf, formationOf, releaseOf } from './resources.ts';
import { runKith } from './run-kith.ts';
import { StubApi } from './stub-api.ts';

const PLAIN = { cause: null, reason: null } as const;
const LIVE = { outcome: { state: 'live', ...PLAIN } } as const;
const PENDING = { outcome: { state: 'pending', ...PLAIN } } as const;
const FAILED = { outcome: { state: 'failed', cause: 'crash', reason: 'It keeps crashing' } } as const;
const HELD = {
  ...FAILED,
  current: false,
  never_served: true,
  fallback: { id: 'r6', version: 6, label: 'v6', state: 'kept', current: true },
} as const;

const change = (version: number, fields: Partial<ReleaseResource>): ReleaseResource => ({
  ...releaseOf(version),
  inherits_code: true,
  current: true,
  ...fields,
});

/** Gives these answers in turn, and then repeats the last. */
const inTurn =
  (...answers: unknown[]) =>
  (_request: unknown, response: ServerResponse) =>
    void response.end(JSON.stringify(answers.length > 1 ? answers.shift() : answers[0]));

async function run(line: string, isTerminal: boolean, routes: Record<string, unknown[]>) {
  await using stub = await StubApi.start();
  stub.on('PATCH /apps/blog/config-vars', { A: '1' }).on('GET /apps/blog/formation', [formationOf()]);
  const starting = { state: 'starting', wanted: 1, ready: 0, is_settled: false, dynos: [] };
  if (line === 'ps:wait') stub.on('GET /kith/apps/blog/releases/r7/*', starting);
  for (const [path, answers] of Object.entries({ dynos: [[]], ...routes }))
    stub.on(`GET /apps/blog/${path}`, inTurn(...answers));
  const env = { KITH_HOST: stub.host, KITH_TOKEN: 'secret', KITH_APP: 'blog', NO_COLOR: '1' };
  const ran = await runKith(line.split(' '), { env, isTerminal });
  return { ...ran, asked: stub.asked };
}

/** Sets a var on a terminal. Each further look at the releases gets the next list. */
async function set(...lists: (readonly ReleaseResource[])[]): Promise<string> {
  const ran = await run('config:set A=1', true, { releases: [[releaseOf(6)], ...lists] });
  expect(ran).toMatchObject({ status: 0, stdout: 'A: 1\n' });
  return ran.stderr;
}

test.each([
  ['config:set A=1', false],
  ['config:unset A --json', true],
])('`%s` tells a script that the change is not in use yet', async (line, isTerminal) => {
  const ran = await run(line, isTerminal, { releases: [[releaseOf(6)], [change(7, PENDING)]] });
  expect(ran.stderr).toContain(
    'not in use yet: v7 is starting. To wait for it: kith ps:wait --strict -a blog',
  );
  expect(ran.stderr).not.toContain('done');
});

test('a terminal waits for the release command, the outcome and the old dynos', async () => {
  const old = dynoOf({ release: { id: 'r6', version: 6 } });
  const looks = [{ ...PENDING, status: 'pending' } as const, PENDING, LIVE].map((each) => [change(7, each)]);
  const ran = await run('config:set A=1', true, { releases: [[], ...looks], dynos: [[old], [old], []] });
  expect(ran.stderr).toContain('The change is in use: v7 is live');
  expect(ran.asked.filter((route) => route.endsWith('/dynos'))).toHaveLength(3);
});

test('a change that is held back exits with 0, and says why it is not in use', async () => {
  expect(await set([change(7, PENDING)], [change(7, HELD)])).toMatch(
    /not in use.*v7 failed: It keeps crashing.*v6 still serves.*kith logs/s,
  );
});

test('the wait ends with the stand-in, whatever becomes of the newer code', async () => {
  const tried = change(8, { ...PENDING, status: 'pending' });
  const pair = (fields: Partial<ReleaseResource>) => [tried, change(7, { stands_in: true, ...fields })];
  expect(await set(pair(PENDING), pair(LIVE))).toMatch(
    /in use: v7 is live.*newer code with this change, as v8/s,
  );
  expect(await set(pair(PENDING), pair(HELD))).toContain('it is not in use');
});

test('the wait follows the stand-in that Kith makes after new code has failed with the change', async () => {
  const failed = [change(7, { ...HELD, slug: { id: 'new' } }), { ...releaseOf(6), id: 'r6' }];
  const pair = [change(9, HELD), change(8, { stands_in: true, ...LIVE }), ...failed];
  expect(await set([change(7, PENDING)], failed, pair)).toContain('in use: v8 is live');
});

test.each<[string, Partial<ReleaseResource>]>([
  ['v7 has the change, but it failed', FAILED],
  ['no code yet', { slug: null }],
  ['No dynos are scaled up', { outcome: { state: 'idle', cause: null, reason: 'No dynos' } }],
  ['Only the canary', { ...PENDING, canary: { percent: 10 } }],
  ['Only the canary', { ...LIVE, config_state: 'canary' }],
])('a terminal does not wait when it says "%s"', async (text, fields) => {
  const said = await set([change(7, fields)]);
  expect(said).toContain(text);
  expect(said).not.toContain('Waiting');
});

test('an unchanged value does not wait for new code', async () => {
  const ran = await run('config:set A=1', true, { releases: [[{ ...releaseOf(7), ...PENDING }]] });
  expect(ran.stderr).toBe('Setting A on ⬢ blog... unchanged\n');
});

test('a rollback names the vars that it takes back, and no value', async () => {
  await using stub = await StubApi.start();
  stub
    .on('GET /apps/blog/formation', [])
    .on('GET /apps/blog/releases', [releaseOf(7), releaseOf(6)])
    .on('POST /apps/blog/releases', releaseOf(8))
    .on('GET /apps/blog/config-vars', inTurn({ A: 'xx', B: 'xx', C: 'xx' }, { A: 'xx', B: 'xxx', D: 'xx' }));
  const { stderr } = await runKith(['rollback', '-a', 'blog'], {
    env: { KITH_HOST: stub.host, KITH_TOKEN: 't' },
  });
  expect(stderr).toMatch(/earlier value of B\n.*removes C\n.*brings back the removed D\n/);
  expect(stderr).not.toContain('xx');
});

test('ps:wait follows a pending outcome, whatever the dynos look like', async () => {
  const releases = [PENDING, PENDING, PENDING, LIVE].map((each) => [change(7, each)]);
  expect(await run('ps:wait', false, { releases })).toMatchObject({ status: 0 });
});
