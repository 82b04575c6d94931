import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join, normalize } from 'node:path';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { expect, test } from 'vitest';
import type { Build } from '../../../src/ledger/releases/release-types.ts';
import { BUILDPACK_SECRET_KEY, sealUrl } from '../../../src/lib/names/secret-url.ts';
import { filesWith } from '../../helpers/files-with.ts';
import { tempDir } from '../../helpers/temp-dir.ts';
import { openBuildPeer, writeFiles } from './build-peer.ts';

const LOGIN = 'robot:very-secret-password';
/** A build recorded before URL rules existed. */
const OLD_BUILD: Build = {
  build: 'b',
  status: 'succeeded',
  hasRules: false,
  commit: null,
  buildpacks: [],
  output: null,
  release: null,
  user: 'me@example.com',
  createdAt: 0,
  updatedAt: 0,
};

/** The command lines of running git processes, which any local user can read. */
function gitCommandLines(): readonly string[] {
  return readdirSync('/proc').flatMap((pid) => {
    try {
      const line = /^\d+$/.test(pid) ? readFileSync(`/proc/${pid}/cmdline`, 'utf8') : '';
      return line.includes('pack.git') ? [line] : [];
    } catch {
      // The process has exited.
      return [];
    }
  });
}

/** Serves a repository that requires a login. Paths under /moved redirect to /. */
async function serveRepository(
  dir: string,
): Promise<AsyncDisposable & { readonly port: number; readonly commandLines: Set<string> }> {
  const commandLines = new Set<string>();
  const work = join(dir, 'work');
  await writeFiles(work, {
    'bin/detect': '#!/bin/sh\necho Private\n',
    'bin/compile': '#!/bin/sh\necho compiled\n',
  });
  const git = (...args: string[]): unknown =>
    execFileSync('git', ['-c', 'user.name=a', '-c', 'user.email=a@b.c', ...args], { cwd: work });
  git('init', '-q', '-b', 'main');
  git('add', '-A');
  git('commit', '-q', '-m', 'x');
  git('clone', '-q', '--bare', '.', join(dir, 'pack.git'));
  execFileSync('git', ['update-server-info'], { cwd: join(dir, 'pack.git') });
  const server: Server = createServer((request, response) => {
    const { pathname, search } = new URL(request.url ?? '', 'http://host');
    const expected = `Basic ${Buffer.from(LOGIN).toString('base64')}`;
    if (pathname.startsWith('/moved/')) {
      response.writeHead(301, { location: `${pathname.slice('/moved'.length)}${search}` }).end();
    } else if (request.headers.authorization !== expected) {
      response.writeHead(401, { 'www-authenticate': 'Basic realm="packs"' }).end();
    } else {
      for (const line of gitCommandLines()) commandLines.add(line);
      try {
        response.end(readFileSync(join(dir, normalize(pathname))));
      } catch {
        response.writeHead(404).end();
      }
    }
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  return {
    commandLines,
    port: (server.address() as AddressInfo).port,
    [Symbol.asyncDispose]: () =>
      new Promise((resolve) => {
        server.closeAllConnections();
        server.close(() => resolve());
      }),
  };
}

test('uses the password in a buildpack URL without exposing it', async () => {
  await using dir = await tempDir();
  await using repository = await serveRepository(dir.path);
  await using peer = await openBuildPeer();
  peer.localPeer.allowedNetworks.push('127.0.0.1');
  const place = `127.0.0.1:${repository.port}`;
  const url = `http://${LOGIN}@${place}/moved/pack.git`;
  const set = peer.localPeer.createApp('set');
  const sealed = sealUrl(url, (secret) => peer.localPeer.seal(set.id, BUILDPACK_SECRET_KEY, secret));
  peer.localPeer.setBuildpacks(set.id, [sealed]);
  const configured = peer.localPeer.createApp('configured');
  peer.localPeer.setConfig(configured.id, { BUILDPACK_URL: url });
  for (const app of [set, configured]) {
    const { outcome, output } = await peer.build(app, { Procfile: 'web: echo x' });
    expect(output).toContain(`-----> Using buildpack: http://xxxxx:xxxxx@${place}/moved/pack.git\n`);
    expect(output).toContain('compiled');
    expect(outcome.status, output).toBe('succeeded');
    expect(output).not.toContain('very-secret-password');
  }
  expect(repository.commandLines.size).toBeGreaterThan(0);
  expect([...repository.commandLines].join('\n')).not.toContain('very-secret-password');
  expect(filesWith(peer.dir, 'very-secret-password')).toEqual([]);
  const recorded = peer.localPeer.commands.filter((command) => command.type === 'build.record');
  expect(JSON.stringify(recorded)).not.toContain('very-secret-password');
});

test('hides buildpack passwords in the stored output of older builds', async () => {
  await using peer = await openBuildPeer();
  const said = `-----> Using buildpack: https://${LOGIN}@example.com/x.git\nPORT=1 https://a:b@example.com\n`;
  const { id: output } = await peer.blobs.write(Readable.from([Buffer.from(said)]));
  peer.localPeer.createApp('blog', { builds: new Map([['b', { ...OLD_BUILD, output }]]) });
  const found = peer.builds.output('b');
  expect(found && (await text(found))).toBe(
    '-----> Using buildpack: https://xxxxx:xxxxx@example.com/x.git\nPORT=1 https://a:b@example.com\n',
  );
});

test('a buildpack on a private address is refused unless an admin or an earlier build allows it', async () => {
  await using dir = await tempDir();
  await using repository = await serveRepository(dir.path);
  await using peer = await openBuildPeer();
  const url = `http://${LOGIN}@127.0.0.1:${repository.port}/pack.git`;
  const app = peer.localPeer.createApp('blog', { buildpacks: [url] });
  const refused = await peer.build(app, { Procfile: 'web: echo x' });
  expect(refused.outcome.status).toBe('failed');
  expect(refused.output).toContain('its address 127.0.0.1 belongs to this host');
  expect(refused.output).toContain('An admin can allow it: kith networks:allow 127.0.0.1\n');
  const before = { ...OLD_BUILD, buildpacks: [url] };
  const old = peer.localPeer.createApp('old', { buildpacks: [url], builds: new Map([['b', before]]) });
  expect((await peer.build(old, { Procfile: 'web: echo x' })).outcome.status).toBe('succeeded');
});
