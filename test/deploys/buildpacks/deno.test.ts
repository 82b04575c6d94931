import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { denoRank, type DenoRank } from '../../../src/deploys/builds/deno-rank.ts';
import { openBuildPeer, writeFiles, type Files } from '../builds/build-peer.ts';
import { eventually } from '../../helpers/eventually.ts';
import { freePort } from '../../helpers/free-port.ts';
import { tempDir } from '../../helpers/temp-dir.ts';
import { inDyno } from './in-dyno.ts';

const tasks = (all: object, file = 'deno.json') => ({ [file]: JSON.stringify({ tasks: all }) });
const STARTS = tasks({ start: 'deno run -A main.ts' });

async function plan(files: Files, script: string, ...args: readonly string[]): Promise<string> {
  await using dir = await tempDir();
  await writeFiles(dir.path, files);
  const path = join(import.meta.dirname, '../../../buildpacks', script);
  return spawnSync(process.execPath, [path, ...args], { cwd: dir.path, encoding: 'utf8' })
    .output.join('')
    .trim();
}

test('builds a Deno app that serves on $PORT without downloads', { timeout: 480_000 }, async () => {
  await using peer = await openBuildPeer();
  const app = peer.localPeer.createApp('dino');
  peer.localPeer.setConfig(app.id, { WORD: 'built' });
  const { outcome, output } = await peer.build(app, {
    '.dvmrc': 'v2.9.6\r\n',
    'deno.jsonc': `{ // See https://example.com
      "imports": { "ms": "npm:ms@2.1.3" },
      "tasks": { "build": "echo $WORD > word", "start": { "command": "deno run --cached-only -A main.ts" }, },
    }`,
    'main.ts': `import ms from 'ms';
const name = './late.ts';
const { default: escape } = await import(name);
Deno.serve(() => Response.json([Deno.version.deno, ms(1000), escape('<'), Deno.readTextFileSync('word')]));`,
    'late.ts': "export { default } from 'npm:escape-html@1.0.3';",
  });
  expect(outcome.status, output).toBe('succeeded');
  expect(peer.localPeer.current(app.id).slug).toMatchObject({
    buildpack: 'Deno',
    processTypes: { web: 'deno task start' },
  });
  const port = await freePort();
  const dyno = spawn(...inDyno(await peer.slug(app), 'deno task start', { PORT: String(port) }));
  const ended = once(dyno, 'exit');
  try {
    const response = await eventually(() => fetch(`http://127.0.0.1:${port}/`), { withinMs: 60_000 });
    expect(await response.json()).toEqual(['2.9.6', '1s', '&lt;', 'built\n']);
  } finally {
    dyno.kill('SIGTERM');
    await ended;
  }
});

test.for<[Record<string, string>, string | null, DenoRank]>([
  [{ 'deno.lock': '' }, null, 'usual'],
  [{ 'index.html': '' }, 'deno run -A main.ts', 'usual'],
  [{ ...STARTS, 'package.json': '{}' }, null, 'first'],
  [{ ...STARTS, 'package.json': '{"scripts":{"start":"node ."}}' }, null, 'doubtful'],
  [{ ...STARTS, 'package.json': '{"dependencies":{"deno":"2"}}' }, 'deno task start', 'never'],
  [{ ...STARTS, 'public/index.html': '' }, null, 'doubtful'],
  [{ 'deno.json': '{}', 'index.html': '' }, null, 'never'],
  [STARTS, './bin/deno task start', 'never'],
  [STARTS, 'python3 server.py', 'never'],
  [{}, null, 'never'],
])('ranks Deno for %j with the web command %j as %s', ([files, web, rank]) => {
  const { 'package.json': manifest = '', 'deno.json': config = '' } = files;
  expect(
    denoRank({ names: Object.keys(files), procfile: web === null ? null : { web }, manifest, config }),
  ).toBe(rank);
});

test.for<[string, Files]>([
  [
    'deno serve --port $PORT -A _fresh/server.js',
    tasks({ start: 'deno serve -A --port 80 _fresh/server.js' }),
  ],
  ['deno task preview', tasks({ start: 'deno run -A --watch dev.ts', preview: 'deno run -A main.ts' })],
  ['deno run -A server.ts', { 'main.ts': '', 'server.ts': 'Deno.serve(handle)' }],
  ['deno serve --port $PORT -A main.ts', { 'main.ts': 'export default { fetch }' }],
  [
    "cd 'apps/a' && deno task start",
    { 'deno.json': '{"workspace":["apps/*"]}', ...tasks({ start: 'x' }, 'apps/a/deno.json') },
  ],
  ['This app has nothing to run', {}],
])('plans the web process: %s', async ([expected, files]) => {
  expect(await plan(files, 'deno/lib/plan.cjs', 'web')).toContain(expected);
});

test.for([
  ['2.9.6', 'deno run -NE -c other.json fixed.ts', /^cache\t\.\t-c=other.json\tfixed.ts\naddress$/],
  ['2.9.6', 'deno -A own.ts', /^cache\t\.\town.ts$/],
  ['2.9.6', 'deno serve fixed.ts', /warn.*deno serve --port \$PORT/],
  ['2.2.0', 'deno run -A fixed.ts', /warn.*Deno 2.3/],
] as const)('plans the port of Deno %s for `%s`', async ([version, command, expected]) => {
  const files = { 'fixed.ts': '', 'own.ts': 'import "./port.ts"', 'port.ts': 'Deno.env.get("PORT")' };
  expect(await plan(files, 'lib/scripts/deno-runs.cjs', version, command)).toMatch(expected);
});
