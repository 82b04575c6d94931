/*
 * Tests the `kith` on the PATH, on Linux, macOS or Windows: `node portable.ts`. It needs only Node and git, so the
 * hosted workflow copies just this file and the client. No agent runs on those systems, so a stand-in answers.
 */
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { buffer, text } from 'node:stream/consumers';
import { after, before, test } from 'node:test';
import { gunzipSync } from 'node:zlib';

type Ran = { readonly status: number | null; readonly stdout: string; readonly stderr: string };
type Options = { readonly cwd?: string; readonly env?: NodeJS.ProcessEnv; readonly input?: string };

const TOKEN = 'kith-test-token';
const COMMAND_MS = 120_000;
const TAR_BLOCK = 512;
const LOG_LINE = '2026-01-02T03:04:05.000000+00:00 app[web.1]: Grüße';

const home = mkdtempSync(join(tmpdir(), 'kith client '));
const repository = join(home, 'blog.git');
const vars: Record<string, string> = {};
let source: Buffer = Buffer.alloc(0);
let base = '';

const server = createServer((request, response) => {
  void buffer(request).then((body) => respond(request, body, response));
});

before(async () => {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  base = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  await must(`kith login ${base}`, { input: `${TOKEN}\r\n` });
});

after(() => {
  server.close();
  server.closeAllConnections();
  rmSync(home, { recursive: true, force: true, maxRetries: 5 });
});

void test('starts through the wrapper that npm installs, and has its help', async () => {
  assert.match(await must('kith --version'), /\d+\.\d+\.\d+/);
  assert.match(await must('kith help compose:up'), /--dry-run/);
});

void test('a failure has a status and a message', async () => {
  const { status, stdout, stderr } = await shell('kith config -a absent');
  assert.deepEqual({ status, stdout }, { status: 2, stdout: '' });
  assert.match(stderr, /Not found here/);
});

void test('arguments and output keep spaces, signs and accents', async () => {
  await must('kith config:set "GREETING=Grüße & more" -a blog');
  assert.equal(vars['GREETING'], 'Grüße & more');
  assert.deepEqual(JSON.parse(await must('kith config --json -a blog')), vars);
  assert.equal(await must('kith logs -a blog'), `${LOG_LINE}\n`);
});

void test('config:edit starts an editor with spaces in its path, which saves CRLF', async () => {
  const folder = folderWith({
    'edit.cjs': "require('fs').appendFileSync(process.argv[2], 'EDITED=yes\\r\\n')",
  });
  await must('kith config:edit -a blog', { env: { VISUAL: `node "${join(folder, 'edit.cjs')}"` } });
  assert.equal(vars['EDITED'], 'yes');
});

void test('builds:create sends only the files, under the names that Linux expects', async () => {
  const files = { Procfile: 'web: bin/web\n', 'bin/web': '#!/bin/sh\n', 'two words/a.txt': 'a\r\n' };
  assert.match(await must('kith builds:create -a blog', { cwd: folderWith(files) }), /Building/);
  assert.deepEqual(filesIn(gunzipSync(source)), files);
});

void test('git push goes through the remote helper, with the saved token', async () => {
  const cwd = folderWith({ Procfile: 'web: bin/web\n' });
  await must(`git init --bare "${repository}" && git init && git add . && git commit -m one`, { cwd });
  await must('kith git:remote -a blog', { cwd });
  assert.equal(await must('git config remote.kith.vcs', { cwd }), 'kith\n');
  await must('git push kith HEAD:refs/heads/main', { cwd });
  assert.equal(
    await must('git rev-parse main', { cwd: repository }),
    await must('git rev-parse HEAD', { cwd }),
  );
});

void test('a command for hosts says where to run it', async () => {
  const { status, stderr } = await shell('kith agent');
  assert.notEqual(status, 0);
  assert.match(stderr, /on a host/);
});

/** Runs a line in sh or cmd, as a user who has only just installed the client. */
async function shell(line: string, { cwd = home, env = {}, input = '' }: Options = {}): Promise<Ran> {
  const inherited = Object.entries(process.env).filter(([name]) => !/^(KITH|XDG|GIT)_/.test(name));
  const child = spawn(line, {
    shell: true,
    cwd,
    timeout: COMMAND_MS,
    env: {
      ...Object.fromEntries(inherited),
      ...(process.platform === 'win32' ? { USERPROFILE: home, HOME: undefined } : { HOME: home }),
      // Otherwise an agent on this computer would get the commands.
      KITH_HOST: base,
      NO_COLOR: '1',
      GIT_TERMINAL_PROMPT: '0',
      GIT_AUTHOR_NAME: 'Ann',
      GIT_COMMITTER_NAME: 'Ann',
      EMAIL: 'ann@example.com',
      ...env,
    },
  });
  // A command may exit before it reads.
  child.stdin.on('error', () => {}).end(input);
  const [stdout, stderr] = await Promise.all([text(child.stdout), text(child.stderr), once(child, 'close')]);
  return { status: child.exitCode, stdout, stderr };
}

async function must(line: string, options?: Options): Promise<string> {
  const { status, stdout, stderr } = await shell(line, options);
  assert.equal(status, 0, `${line}\n${stdout}${stderr}`);
  return stdout;
}

function folderWith(files: Readonly<Record<string, string>>): string {
  const folder = mkdtempSync(join(home, 'folder-'));
  for (const [name, content] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), content);
  }
  return folder;
}

/** A Mac's tar would hide the `._` files that it adds, so this reads the headers itself. */
function filesIn(tar: Buffer): Record<string, string> {
  const files: Record<string, string> = {};
  for (let at = 0; tar[at];) {
    const field = (from: number, length: number): string =>
      tar.toString('utf8', at + from, at + from + length).split('\0', 1)[0] ?? '';
    const bytes = Number.parseInt(field(124, 12), 8);
    const start = at + TAR_BLOCK;
    if (field(156, 1) === '0')
      files[field(0, 100).replace(/^\.\//, '')] = tar.toString('utf8', start, start + bytes);
    at = start + Math.ceil(bytes / TAR_BLOCK) * TAR_BLOCK;
  }
  return files;
}

function respond(
  { method, url = '', headers }: IncomingMessage,
  body: Buffer,
  response: ServerResponse,
): void {
  const { pathname } = new URL(url, base);
  const isGit = pathname.startsWith('/blog.git/');
  if (headers.authorization !== (isGit ? `Basic ${btoa(`kith:${TOKEN}`)}` : `Bearer ${TOKEN}`)) {
    response.writeHead(401, { 'www-authenticate': 'Basic realm="kith"' }).end();
  } else if (isGit) {
    receivePack(method === 'GET', body, response);
  } else if (pathname === '/log') {
    response.writeHead(200, { 'content-type': 'text/event-stream' }).end(`id: 1\ndata: ${LOG_LINE}\n\n`);
  } else if (pathname.includes('/output')) {
    response.end('-----> Building\n');
  } else {
    const found = answer(`${method} ${pathname}`, body);
    response.writeHead(found === null ? 404 : 200, { 'content-type': 'application/json' });
    response.end(JSON.stringify(found ?? { id: 'not_found', message: 'Not found here' }));
  }
}

function answer(route: string, body: Buffer): object | null {
  const app = { id: 'a1', name: 'blog' };
  switch (route) {
    case 'GET /account':
      return { email: 'ann@example.com' };
    case 'GET /apps/blog':
      return app;
    case 'GET /apps/blog/config-vars':
      return vars;
    case 'PATCH /apps/blog/config-vars':
      return Object.assign(vars, JSON.parse(body.toString()));
    case 'POST /apps/blog/log-sessions':
      return { logplex_url: `${base}/log` };
    case 'GET /kith/apps/blog/layout':
      return { folder: null, watch: [], context: null, dockerfile: null, procfile: null };
    case 'POST /sources':
      return { source_blob: { get_url: `${base}/sources/s1`, put_url: `${base}/sources/s1` } };
    case 'PUT /sources/s1':
      source = body;
      return {};
    case 'POST /apps/blog/builds':
    case 'GET /apps/blog/builds/b1':
      return {
        id: 'b1',
        app,
        status: 'succeeded',
        release: { id: 'r1' },
        output_stream_url: `${base}/output`,
      };
    case 'GET /apps/blog/releases/r1':
      return { id: 'r1', app, version: 1, status: 'succeeded', output_stream_url: null };
    default:
      return null;
  }
}

/** https://git-scm.com/docs/http-protocol */
function receivePack(isGreeting: boolean, input: Buffer, response: ServerResponse): void {
  const flags = ['--stateless-rpc', ...(isGreeting ? ['--advertise-refs'] : [])];
  const type = `application/x-git-receive-pack-${isGreeting ? 'advertisement' : 'result'}`;
  response.writeHead(200, { 'content-type': type });
  if (isGreeting) response.write('001f# service=git-receive-pack\n0000');
  response.end(execFileSync('git', ['receive-pack', ...flags, repository], { input }));
}
