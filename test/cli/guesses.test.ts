import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { findCommand, namesInHelp } from '../../cli/commands.ts';
import { flagsOf } from '../../cli/lib/line/parse-args.ts';
import { readManual } from '../../outside/manual-file.ts';
import { phrasesOf, taskOfLine } from '../../src/lib/manual/find-task.ts';
import { sectionsOf } from '../../src/lib/manual/sections.ts';
import { TASKS } from '../../src/lib/manual/tasks.ts';
import { runKith, type Ran } from './run-kith.ts';
import { StubApi } from './stub-api.ts';

describe('the table of tasks', () => {
  test('names only pages and sections that exist', async () => {
    const sections = (await readManual()).flatMap(({ path, markdown }) =>
      sectionsOf(markdown).map(({ anchor }) => (anchor === '' ? path : `${path}#${anchor}`)),
    );
    const named = TASKS.flatMap(({ page, advice }) => [
      `docs/${page}`,
      ...(advice.match(/docs\/[^`]+/g) ?? []),
    ]);
    expect(named.filter((page) => !sections.includes(page))).toEqual([]);
  });

  // test/hints.test.ts parses each command of the advice, with its flags.
  test('names only commands and flags that exist', async () => {
    for (const { command, flags = {}, flag, advice } of TASKS) {
      const scopes = Object.keys(flags).flatMap((each) => (each === '*' ? [] : each.split(' ')));
      for (const name of [...scopes, ...(command ? [command] : [])]) expect(namesInHelp()).toContain(name);
      if (command) expect(advice).toContain(`\`kith ${command}`);
      for (const name of flag ? scopes : [])
        expect(flagsOf(name, await findCommand(name)!.load())).toHaveProperty(flag!.slice(2));
      for (const [, topic = ''] of advice.matchAll(/`kith help ([^`]+)`/g))
        expect(await runKith(['help', topic]), topic).toMatchObject({ status: 0 });
    }
  });

  test('has no phrase that another task hides', () => {
    const hidden = TASKS.flatMap((task) =>
      phrasesOf(task.typed)
        .map((phrase) => phrase.flatMap(({ words, isOptional }) => (isOptional ? [] : words.slice(0, 1))))
        .filter((words) => taskOfLine(words)?.task !== task),
    );
    expect(hidden).toEqual([]);
  });
});

describe('with a cluster', () => {
  let api: StubApi;
  beforeAll(async () => {
    api = await StubApi.start();
    api
      .on('GET /apps', [{ name: 'shop' }, { name: 'blog-db' }])
      .on('GET /apps/shop/formation', [
        { type: 'web', quantity: 2 },
        { type: 'worker', quantity: 1 },
        { type: 'clock', quantity: 0 },
      ])
      .on('GET /apps/blog-db/formation', [{ type: 'worker', quantity: 0, stopped_quantity: 3 }])
      .on('GET /apps/shop/config-vars', { A: '1' })
      .on('POST /apps/shop/formations/web/actions/stop', {})
      .on('POST /apps/shop/dynos/web.4711/actions/stop', {});
  });
  afterAll(() => api[Symbol.asyncDispose]());
  beforeEach(() => void api.requests.splice(0));

  const kith = (line: string, env: Record<string, string> = {}): Promise<Ran> =>
    runKith(line.split(' '), { env: { KITH_HOST: api.host, KITH_TOKEN: 'secret', ...env } });
  const changes = (): string[] =>
    api.requests
      .filter(({ method, path }) => method !== 'GET' && !/\/(?:log-sessions|logs\/search)$/.test(path))
      .map(({ method, path }) => `${method} ${path}`);

  test.each([
    ['kept', 'kith backups'],
    ['kept:open 3f9a', 'kith backups:restore'],
    ['addons:trash', 'kith backups'],
    ['volumes:backups:destroy 3f9a', 'kith backups:destroy'],
    ['images:check', 'kith updates'],
    ['updates:undo -a shop', 'kith rollback --with-data -a shop'],
  ])('`kith %s` is not a command, and leads to `%s`', async (line, meant) => {
    expect(await kith(line)).toMatchObject({ status: 127, stderr: expect.stringContaining(meant) });
    expect(changes()).toEqual([]);
  });

  test.each([
    ['logs -f shop', 'logs --tail -a shop'],
    ['logs --follow --tail 100 -a shop', 'logs --tail --num 100 -a shop'],
    ['container logs -ft --tail=5 shop', 'logs --tail --num 5 -a shop'],
    ['ps', 'ps --all'],
    ['ps -a', 'ps --all'],
    ['docker ps', 'ps --all'],
    ['get pods -A', 'ps --all'],
    ['ps shop', 'ps -a shop'],
    ['volume ls -a shop', 'volumes -a shop'],
    ['describe deployment/shop', 'apps:info -a shop'],
    ['domains:report shop', 'domains -a shop'],
    ['system df', 'peers'],
    ['stats --no-stream', 'top --once'],
  ])('`%s` runs `%s`', async (line, meant) => {
    expect((await kith(line)).stderr).toContain(`Running \`kith ${meant}\`\n`);
    expect(changes()).toEqual([]);
  });

  test('a guess that runs has the output of its command', async () => {
    expect(await kith('env shop --json')).toEqual(await kith('config -a shop --json'));
  });

  test.each([
    ['stop shop', 127, 'ps:scale web=0 worker=0 -a shop'],
    ['stop shop', 127, 'ps:scale web=2 worker=1 -a shop'],
    ['stop worker -a shop', 127, 'ps:scale worker=0 -a shop'],
    ['start blog-db', 127, 'ps:scale worker=3 -a blog-db'],
    ['restart shop', 2, 'ps:restart -a shop'],
    ['rm -rf shop', 127, 'apps:destroy -a shop'],
    ['exec -it shop bash', 127, 'ps:exec -a shop bash'],
    ['exec shop ls -a', 127, 'ps:exec -a shop -- ls -a'],
    ['compose exec db sh', 127, 'ps:exec -a blog-db sh'],
    ['compose logs db', 127, 'logs -a blog-db'],
    ['compose -f a.yml up -d --build', 127, 'compose:up -d -f a.yml'],
    ['run -d -p 80:80 --name site nginx:1', 2, 'deploy nginx:1 -a site'],
    ['run -v pg:/data postgres', 2, 'volumes:mount NAME worker:/PATH -a postgres'],
    ['run --name shop nginx', 2, 'deploy nginx -a NEW'],
    ['run --rm -it shop bash', 2, 'run -a shop bash'],
    ['pg:forward -a shop', 127, 'ps:forward -a shop'],
    ['port-forward shop 9229', 127, 'ps:forward LOCAL:REMOTE -a shop'],
    ['cp logo.png shop:/data', 127, 'ps:copy FILE -a shop'],
    ['container prune', 127, 'peers:collect'],
    ['rollout undo deployment/shop', 127, 'rollback -a shop'],
    ['postgres:link db shop', 127, 'addons:create kith-postgresql -a shop'],
    ['letsencrypt:enable shop', 127, 'certs:auto:enable -a shop'],
    ['domains:add shop a.example', 2, 'domains:add a.example -a shop'],
    ['config set KEY=hunter2 -a shop', 2, 'config:set KEY=VALUE -a shop'],
    ['mysql:create db', 127, 'addons:create kith-mysql -a APP'],
    ['mongo:create db', 127, 'help docs/data/addons.md#other-servers'],
    ['scale shop=5', 2, 'ps:scale web=5 -a shop'],
    ['scale deployment/shop --replicas=0', 2, 'ps:scale web=0 -a shop'],
    ['service update --replicas 3 shop', 127, 'ps:scale web=3 -a shop'],
    ['update --memory 256m shop', 127, 'ps:set web memory_mib=256 -a shop'],
    ['run -m 1.5G nginx', 2, 'ps:set web memory_mib=1536 -a nginx'],
    ['down -v', 127, 'apps:destroy -a APP'],
    ['update --env A=hunter2 shop', 127, 'config:set KEY=VALUE -a shop'],
    ['update shop', 127, 'updates:apply -a shop'],
    ['exec shop psql', 127, 'pg:psql -a shop'],
    ['exec -it shop-cache redis-cli', 127, 'redis:cli -a APP'],
    ['port shop', 127, 'apps:info -a shop'],
    ['delete pod shop', 127, 'ps:restart -a shop'],
    ['delete pod/shop', 127, 'ps:restart -a shop'],
    ['delete deployment/shop', 127, 'apps:destroy -a shop'],
    ['rm shop blog-db', 127, 'apps:destroy -a shop'],
    ['rm volume data -a shop', 127, 'volumes:destroy data -a shop'],
    ['compose --dry-run down', 127, 'compose:down'],
    ['exec shop mysql --password=hunter2', 127, 'ps:exec -a shop -- mysql --password=VALUE'],
    ['help stop', 127, 'ps:scale web=0 -a APP'],
  ])('`%s` changes nothing, exits with %d, and names `%s`', async (line, status, meant) => {
    const ran = await kith(line);
    expect(ran).toEqual({ status, stdout: '', stderr: expect.stringContaining(`\`kith ${meant}\``) });
    expect(ran.stderr).not.toMatch(/Did you mean|hunter2/);
    expect(changes()).toEqual([]);
  });

  test('no phrase of the table changes anything', async () => {
    const lines = TASKS.flatMap(({ typed }) => phrasesOf(typed))
      .map((phrase) => phrase.map(({ words }) => words[0] ?? ''))
      .filter(([first = '']) => findCommand(first) === null);
    for (const words of lines) await kith(words.join(' '), { KITH_APP: 'shop' });
    expect(lines.length).toBeGreaterThan(100);
    expect(changes()).toEqual([]);
  });

  test("a hint does not offer the folder's app for a name that Kith does not know", async () => {
    const { stderr } = await kith('rm blgo', { KITH_APP: 'shop' });
    expect(stderr).toContain('`kith apps:destroy -a APP`');
    expect(stderr).toContain('Your apps: shop, blog-db');
  });

  test.each([
    'delete secret shop',
    'delete ingress shop',
    'delete database -a shop',
    'destroy addon pg -a shop',
    'remove domain a.example -a shop',
    'remove domain a.example',
    'rm /app/data/a.txt -a shop',
    'rm worker -a shop',
  ])('`%s` does not advise to destroy the app', async (line) => {
    const { stderr } = await kith(line, { KITH_APP: 'shop' });
    expect(stderr).toContain('`kith ');
    expect(stderr).not.toContain('apps:destroy');
  });

  test.each([
    ['stop worker.1', ['ps:scale worker=0 -a shop', 'ps:scale worker=1 -a shop']],
    ['stop web.2 -a shop', ['ps:stop web.2 -a shop']],
    ['kill run.4711 -a shop', ['ps:stop run.4711 -a shop']],
    ['stop wroker -a shop', ['ps:scale TYPE=0 -a shop', 'ps:scale TYPE=1 -a shop']],
    ['start worker clock', ['ps:scale worker=1 clock=1 -a shop']],
    ['start worker.1 -a gone', ['ps:scale worker=1 -a gone']],
    ['compose start db', ['ps:scale worker=3 -a blog-db']],
    ['service scale shop worker=3 clock=1', ['ps:scale worker=3 clock=1 -a shop']],
    ['container restart web.1 worker -a shop', ['ps:restart web.1 -a shop', 'ps:restart worker -a shop']],
    ['exec worker.1 bash', ['ps:exec -a shop --dyno worker.1 bash']],
    ['down -a blog-db', ['ps:scale worker=0 -a blog-db']],
    ['rollout undo deployment/shop --to-revision=3', ['rollback v3 -a shop']],
    ['rm worker', ['ps:exec -a shop']],
    ['ps:restrat worker -a blog-db', ['ps:restart worker -a blog-db']],
    ['config:sett A=hunter2 -a blog-db', ['config:set A=VALUE -a blog-db']],
  ])('the advice for `%s` has only what the line names', async (line, meant) => {
    const { stderr } = await kith(line, { KITH_APP: 'shop' });
    expect(stderr.match(/(?<=`kith )(?!help)[^`]+/g)).toEqual(meant);
  });

  test('a hint says that it has hidden a value', async () => {
    expect((await kith('config set COLOR=red -a shop')).stderr).toContain('in place of VALUE');
  });

  test.each([
    ['blog-db', [{ type: 'worker', quantity: 1 }], 'worker.1'],
    [
      'blog-db',
      [
        { type: 'web', quantity: 0 },
        { type: 'worker', quantity: 1 },
      ],
      'web.1',
    ],
  ])('ps:exec without --dyno enters %s with %j at %s', async (app, formation, dyno) => {
    await using own = await StubApi.start();
    own.on(`GET /apps/${app}/formation`, formation);
    await kith(`ps:exec -a ${app} true`, { KITH_HOST: own.host });
    expect(own.requests.at(-1)?.path).toBe(`/apps/${app}/dynos/${dyno}`);
  });

  test('an empty name does not come to mean all apps', async () => {
    expect(await kith('ps -a ')).toMatchObject({ status: 2, stdout: '' });
    expect(await kith('ps', { KITH_APP: '' })).toMatchObject({ status: 2, stdout: '' });
  });

  test("sends nothing to a --host that may be another program's", async () => {
    const { stderr } = await kith(`exec shop psql --host ${api.host}`);
    expect(stderr).toContain('kith ps:exec');
    expect(api.requests).toEqual([]);
  });

  test('ps:stop says that a dyno returns, unless it is a one-off dyno', async () => {
    expect(await kith('ps:stop web -a shop')).toEqual({
      status: 0,
      stdout: '',
      stderr: expect.stringMatching(/starts it again\n.*web=0 -a shop`\n.*web=2 -a shop`\n$/),
    });
    expect((await kith('ps:stop web.4711 -a shop')).stderr).toMatch(/done\n$/);
  });
});
