import { copyFileSync, globSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { ownCommandFor, SENDS_TOKEN } from '../../cli/lib/heroku/plan-heroku.ts';
import { preloadEnv } from '../../cli/lib/heroku/preload-env.ts';
import { ROOT } from '../../scripts/lib/agent-process.ts';
import { run } from '../../scripts/lib/kith.ts';
import { tempDir } from '../helpers/temp-dir.ts';
import { runKith } from './run-kith.ts';

type Manifest = {
  commands: Record<string, { aliases: string[]; hiddenAliases: string[]; relativePath: string[] }>;
};

const HEROKU = join(ROOT, 'node_modules/heroku');
/** A host of Heroku's in a string, apart from its websites. Its MCP server calls api.heroku.com. */
const SERVICE =
  /['"`](?:(?:https|wss):\/\/)?(?!devcenter|dashboard|help|elements|www)[\w.-]+\.(?:heroku|herokai|herokudev|herokuspace)\.com|@heroku\/mcp-server/;
/** Files whose hosts never get the token from `kith heroku`. */
const HARMLESS = [
  // Turned off, or sent to the peer, by the environment.
  'lib/analytics-telemetry/',
  'lib/ps-exec/exec.js',
  'lib/redis/api.js',
  'commands/status.js',
  // Keys in ~/.netrc.
  'lib/accounts/accounts.js',
];
/** These work. They turn to Heroku only after a request has failed, and the preload stops that. */
const ONLY_AFTER_A_FAILURE = ['reviewapps:disable', 'reviewapps:enable'];

test('knows every command of the installed Heroku CLI whose code names a service of Heroku', () => {
  const sources = new Map(
    globSync('**/*.js', { cwd: join(HEROKU, 'dist') }).map((path) => [
      path,
      readFileSync(join(HEROKU, 'dist', path), 'utf8'),
    ]),
  );
  const namesService = (first: string): boolean => {
    const paths = new Set([first]);
    for (const path of paths) {
      const text = sources.get(path) ?? '';
      if (SERVICE.test(text) && !HARMLESS.some((start) => path.startsWith(start))) return true;
      for (const [, other = ''] of text.matchAll(/(?:from |import\()'(\.[^']+)'/g))
        paths.add(join(dirname(path), other));
    }
    return false;
  };
  const { commands } = JSON.parse(readFileSync(join(HEROKU, 'oclif.manifest.json'), 'utf8')) as Manifest;
  const found = Object.entries(commands)
    .filter(([, { relativePath }]) => namesService(join(...relativePath.slice(1))))
    .flatMap(([name, { aliases, hiddenAliases }]) => [name, ...aliases, ...hiddenAliases]);
  // It saves the token, which `accounts:set` then files under api.heroku.com.
  found.push('accounts:add');
  expect(found.sort()).toEqual([...Object.keys(SENDS_TOKEN), ...ONLY_AFTER_A_FAILURE].sort());
});

test.each(['apps:errors -a blog', '--json notifications', '-- -a blog pipelines:diff'])(
  'kith heroku %s starts nothing',
  async (line) => {
    const { status, stderr } = await runKith(['heroku', ...line.split(' ')]);
    expect([status, stderr]).toEqual([1, expect.stringContaining("the cluster's token")]);
  },
);

test.each([
  ['pg -a blog', 'pg:info'],
  ['redis:info -a blog', 'redis:info'],
  ['redis:promote', null],
  ['ci:config', null],
  ['apps:errors --help', null],
  ['run notifications', null],
])("for heroku %s, Kith's own command is %s", (line, own) => {
  expect(ownCommandFor(line.split(' '))).toBe(own);
});

test.each([
  ['pg:bloat', 'kith help data'],
  ['pg:backups:capture', 'kith pg:backups:download'],
])('kith heroku %s points to %s', async (name, advice) => {
  expect(await runKith(['heroku', name])).toMatchObject({
    status: 1,
    stderr: expect.stringContaining(advice),
  });
});

test('the preload lets a request with the token reach only the peer', async () => {
  await using dir = await tempDir();
  const script = join(import.meta.dirname, 'heroku-requests.ts');
  const env = {
    ...preloadEnv({ XDG_CONFIG_HOME: join(dir.path, 'my config') }),
    HEROKU_HOST: 'https://127.0.0.1:5001',
    HEROKU_API_KEY: 'secret',
    KITH_IN_HEROKU: '1',
  };
  const { stdout, stderr } = await run(process.execPath, [script], { cwd: '/', env });
  expect(JSON.parse(stdout || stderr)).toEqual({
    peer: 'answered',
    anonymous: 'answered',
    ...Object.fromEntries(
      ['header', 'basic', 'login', 'query', 'fetch'].map((name) => [
        name,
        expect.stringContaining('token to 127.0.0.2'),
      ]),
    ),
  });
});

test("in a shell with the preload, Heroku's programs are guarded, and no others", async () => {
  await using dir = await tempDir();
  const env = {
    ...preloadEnv({ XDG_CONFIG_HOME: dir.path }),
    HEROKU_HOST: 'https://127.0.0.1:5001',
    HEROKU_API_KEY: 'secret',
  };
  const script = join(dir.path, 'requests.ts');
  copyFileSync(join(import.meta.dirname, 'heroku-requests.ts'), script);
  const start = (name: string, ...words: string[]) => {
    writeFileSync(join(dir.path, 'package.json'), JSON.stringify({ name, type: 'module' }));
    return run(process.execPath, [script, ...words], { cwd: '/', env });
  };
  for (const name of ['heroku', '@heroku/mcp-server'])
    expect(JSON.parse((await start(name)).stdout).fetch).toContain('token to 127.0.0.2');
  expect(await start('heroku', 'pipelines:diff')).toMatchObject({
    status: 1,
    stderr: expect.stringContaining('kith pipelines:diff'),
  });
  expect(JSON.parse((await start('blog', 'dashboard')).stdout).fetch).toBe('answered');
});
