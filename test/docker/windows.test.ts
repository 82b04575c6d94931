// @module-tag docker
// @module-tag wine
/* A developer's day on Windows: the client, started by npm's wrapper in cmd, against a real agent. */
import { chmodSync, copyFileSync, existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { RunReport } from '../../cli/lib/deploys/compose/report.ts';
import { ROOT } from '../../scripts/lib/agent-process.ts';
import { builtClient } from '../../scripts/lib/built-kith.ts';
import { removeFromEngine } from '../../scripts/lib/host-containers.ts';
import { WindowsPc } from '../client/windows-pc.ts';
import { answers, formationMet } from '../cluster/apps.ts';
import { NO_POLICY, QUICK_RELEASES, SOON, useCluster } from '../cluster/cluster.ts';
import { writeFiles, type Files } from '../deploys/compose/folder.ts';
import { exchange, unusedPort } from '../helpers/forwards.ts';
import { startRegistry, webImage, type TestRegistry } from '../helpers/images.ts';

const BLOG = 'C:\\My Projects\\blog';
const SHOP = 'C:\\My Projects\\shop';
const COMPOSE = `
services:
  db:
    image: \${IMAGE}
    ports: ['80']
    stop_signal: SIGKILL
    volumes: ['./data/rows:/www']
  site:
    build: { context: ./site, dockerfile: docker/Dockerfile }
    command: [/bin/busybox, sh, -c, '/bin/busybox cat /page/* /etc/notes/deep/note /run/secrets/key >/tmp/index.html; echo $$WORD >>/tmp/index.html; exec /bin/busybox httpd -f -p 80 -h /tmp']
    env_file: config/site.env
    ports: ['80']
    stop_signal: SIGKILL
    secrets: [key]
    volumes:
      - { type: bind, source: ./config/notes, target: /etc/notes, read_only: true }
secrets:
  key: { file: ./config/key }
`;

const cluster = useCluster(1, { ...QUICK_RELEASES, ...NO_POLICY, KITH_RUNTIME: 'docker' });
const ash = cluster.peer('ash');
let pc: WindowsPc;
let registry: TestRegistry;

beforeAll(async () => {
  registry = await startRegistry();
  await registry.allow(ash);
  pc = await WindowsPc.start();
  await pc.install(await builtClient());
}, 1_200_000);

afterAll(async () => {
  cluster.killAll();
  await Promise.all([
    pc?.[Symbol.asyncDispose](),
    registry[Symbol.asyncDispose](),
    removeFromEngine(ash.dir),
  ]);
});

/** Writes files as Git for Windows checks them out. */
function checkOut(folder: string, files: Readonly<Record<string, string>>): void {
  const converted: Files = Object.fromEntries(
    Object.entries(files).map(([name, text]) => [name, text.replaceAll('\n', '\r\n')]),
  );
  writeFiles(pc.onLinux(folder), converted);
}

function inBlog(words: string, env: Readonly<Record<string, string>> = {}): Promise<string> {
  return pc.run(`kith ${words}`, { cwd: BLOG, env: { KITH_APP: 'blog', ...env } });
}

test('passes the tests that the hosted workflow runs on Windows, except those with git', async () => {
  const file = `Z:${join(ROOT, 'test/client/portable.ts')}`;
  const { stdout, status } = await pc.try(`node --test-reporter=tap --test-skip-pattern="^git " "${file}"`);
  expect({ status, stdout }).toEqual({ status: 0, stdout: expect.stringMatching(/^# pass [1-9]/m) });
});

test('logs in only with the right fingerprint', async () => {
  const fingerprint = /CA fingerprint: +(\S+)/.exec(await ash.kith(['cluster']))?.[1];
  const login = `kith login ${new URL(ash.api).host} --fingerprint`;
  const input = `${ash.token}\r\n`;
  expect(await pc.try(`${login} ${'0'.repeat(64)}`, { input })).toMatchObject({
    status: 1,
    stderr: expect.stringContaining('the token was not sent'),
  });
  expect(await pc.run(`${login} ${fingerprint}`, { input })).toContain('Logged in');
});

test('creates an app, deploys a folder, and shows its dyno and log', async () => {
  checkOut(BLOG, { Procfile: 'web: bin/web\n', 'public/two words/café.txt': 'served' });
  // Windows has no bit that marks this as a program.
  writeFiles(pc.onLinux(BLOG), {
    'bin/web': '#!/bin/sh\necho Grüße\nexec python3 -m http.server $PORT -d public\n',
  });
  await inBlog('apps:create blog --buildpack procfile');
  await inBlog('builds:create');
  await formationMet(ash, 'blog', 1);
  expect(await ash.request('blog', encodeURI('/two words/café.txt'))).toMatchObject({ body: 'served' });
  expect(await inBlog('ps')).toContain('web.1: up');
  await expect.poll(() => inBlog('logs'), SOON).toContain('app[web.1]: Grüße\n');
});

test('logs --tail streams in a console until Ctrl-C', async () => {
  using terminal = pc.openConsole('kith', 'logs', '--tail', '-a', 'blog');
  await terminal.shows(/heroku/);
  await ash.request('blog', '/later');
  await terminal.shows(/later/);
  terminal.type('\x03');
  await terminal.ended;
});

test('ps:forward leads to a dyno until Ctrl-C', async () => {
  const local = await unusedPort();
  using terminal = pc.openConsole('kith', 'ps:forward', `${local}:PORT`, '-a', 'blog');
  await terminal.shows(/Ctrl-C/);
  expect(String(await exchange(local, 'GET / HTTP/1.0\r\n\r\n'))).toContain('200 OK');
  terminal.type('\x03');
  await terminal.ended;
});

test('ps:copy copies a folder, and keeps names with backslashes inside it', async () => {
  const make = String.raw`mkdir -p /tmp/out/sub && cd /tmp/out && echo kept >sub/a && echo bad >'..\escaped'`;
  await ash.kith(['ps:exec', '-a', 'blog', '--', 'sh', '-c', make]);
  const { stderr } = await pc.try('kith ps:copy /tmp/out -a blog -o copies', { cwd: BLOG });
  expect(readFileSync(pc.onLinux(`${BLOG}\\copies\\sub\\a`), 'utf8')).toBe('kept\n');
  expect(stderr).toContain('escaped');
  expect(readdirSync(pc.onLinux(BLOG)).toSorted()).toEqual(['Procfile', 'bin', 'copies', 'public']);
});

test('sets config vars, and edits them with an editor that is a batch file', async () => {
  await inBlog('config:set "GREETING=Grüße & more"');
  checkOut('C:\\My Editor', { 'edit.cmd': '@echo EDITED=yes>>%1\n' });
  await inBlog('config:edit', { EDITOR: '"C:\\My Editor\\edit.cmd"' });
  expect(await ash.call('/apps/blog/config-vars')).toEqual({ GREETING: 'Grüße & more', EDITED: 'yes' });
  expect(await inBlog('config')).toMatch(/GREETING: +Grüße & more\n/);
});

test('run passes input, output and the exit status', async () => {
  const ran = await pc.try('kith run -a blog --exit-code "tr a-z A-Z; exit 7"', { input: 'quiet\n' });
  expect(ran).toMatchObject({ status: 7, stdout: 'QUIET\n' });
});

test('run gives a shell in a console', async () => {
  using terminal = pc.openConsole('kith', 'run', '-a', 'blog', 'bash');
  await terminal.shows(/\$/);
  terminal.type('test -t 0 && expr 6000 + 123\r');
  await terminal.shows(/6123/);
  terminal.type('exit\r');
  expect(await terminal.ended).toBe(0);
});

test('open starts the default browser with the whole URL', async () => {
  const opened = pc.onLinux('C:\\opened');
  checkOut('C:', {
    'browser.cjs': "require('fs').writeFileSync('C:/opened', process.argv[2])",
    'browser.reg': String.raw`REGEDIT4

[-HKEY_CLASSES_ROOT\http\shell\open]

[HKEY_CLASSES_ROOT\http\shell\open\command]
@="\"C:\\Program Files\\nodejs\\node.exe\" C:\\browser.cjs \"%1\""
`,
  });
  await pc.run('reg import browser.reg');
  using terminal = pc.openConsole('kith', 'open', '-a', 'blog', '/a?b=c');
  expect(await terminal.ended).toBe(0);
  const url = (await inBlog('open --print /a?b=c')).trim();
  await expect.poll(() => existsSync(opened) && readFileSync(opened, 'utf8'), SOON).toBe(url);
});

test('pg:psql runs a file that includes another', async () => {
  await inBlog('addons:create heroku-postgresql --wait');
  checkOut(BLOG, {
    'db/schema.sql': 'create table posts (id int);\n\\ir seeds/posts.sql\nselect sum(id) from posts;\n',
    'db/seeds/posts.sql': 'insert into posts values (6000), (123);\n',
  });
  expect(await inBlog('pg:psql -f db\\schema.sql')).toContain('6123');
});

test.for(['agent', 'service:install'])('%s says that it needs a host', async (words) => {
  const { status, stderr } = await pc.try(`kith ${words}`);
  expect(stderr).toContain('on a host');
  expect(status).not.toBe(0);
});

test('a Compose project with CRLF has the same plan as on Linux, and keeps its live volume', async () => {
  const cwd = join(cluster.dir, 'shop');
  const writeBoth = (files: Readonly<Record<string, string>>) => {
    writeFiles(cwd, files);
    checkOut(SHOP, files);
  };
  const onLinux = (...flags: string[]) => ash.json<RunReport>(['compose:up', ...flags], { cwd });
  const onWindows = async (...flags: string[]) =>
    JSON.parse(await pc.run(`kith compose:up --json ${flags.join(' ')}`, { cwd: SHOP })) as RunReport;
  const changesOf = ({ services }: RunReport) => services.flatMap(({ changes }) => changes);
  writeBoth({
    'compose.yaml': COMPOSE,
    '.env': `IMAGE=${await registry.push('db', webImage('of the image'))}\n`,
    'config/site.env': 'WORD=word\n',
    'config/key': 'key ',
    'config/notes/deep/note': 'note ',
    'data/rows/index.html': 'seed',
    'site/.dockerignore': 'page/private\n',
    'site/docker/Dockerfile': 'FROM scratch\nCOPY bin \\\n  /bin\nCOPY page /page\n',
    'site/page/private': 'private',
    'site/page/text': 'first ',
    'site/bin/busybox': '',
  });
  for (const folder of [cwd, pc.onLinux(SHOP)])
    copyFileSync('/bin/busybox', join(folder, 'site/bin/busybox'));
  chmodSync(join(cwd, 'site/bin/busybox'), 0o755);
  const plan = await onLinux('--dry-run');
  expect(changesOf(plan)).toContainEqual(expect.stringContaining('dir-data-rows'));
  const { services, notes } = await onWindows('--dry-run');
  // Each system shows its own path of a local folder.
  const asOnLinux = (change: string) => change.replace(SHOP, cwd).replaceAll('\\', '/');
  expect(services.map((each) => ({ ...each, changes: each.changes.map(asOnLinux) }))).toEqual(plan.services);
  expect(notes.map(({ at }) => at)).toEqual(plan.notes.map(({ at }) => at));

  await onLinux();
  await answers(ash, 'shop-site', /^first note key word\n$/);
  await ash.kith(['ps:exec', '-a', 'shop-db', '--', 'sh', '-c', 'printf live >/www/index.html']);
  expect(changesOf(await onWindows())).toEqual([]);

  writeBoth({ 'site/page/text': 'second ', 'config/notes/deep/note': 'edited ' });
  await onWindows();
  await answers(ash, 'shop-site', /^second edited key word\n$/);
  expect(changesOf(await onLinux('--dry-run'))).toEqual([]);
  expect(await ash.request('shop-db')).toMatchObject({ body: 'live' });
});
