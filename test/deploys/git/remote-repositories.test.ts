import { execFile } from 'node:child_process';
import { chmod, mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, test, vi } from 'vitest';
import { makeSshKey } from '../../../agent/deploys/lib/ssh-key.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import { NO_LAYOUT } from '../../../src/ledger/apps/layout.ts';
import type { Remote } from '../../../src/interfaces/repositories.ts';
import { FakeHost } from '../builds/fake-host.ts';
import { tempDir } from '../../helpers/temp-dir.ts';
import { MemoryMesh } from '../../hosts/blobs/memory-mesh.ts';
import { startGitHost } from './git-host.ts';
import { openGitPeer, workingCopy } from './git-peer.ts';

// Each deploy runs a dozen processes in sequence.
vi.setConfig({ testTimeout: 240_000 });

const { signal } = new AbortController();
const at = (url: string): Remote => ({ url, deployKey: null, hostKeys: null });

async function openOne(localPeer = new FakeHost()) {
  localPeer.allowedNetworks.push('127.0.0.0/8');
  const peer = await openGitPeer('a', localPeer, new MemoryMesh());
  const app = localPeer.createApp('blog');
  return {
    localPeer,
    peer,
    app,
    deploy: (remote: Remote, commit: string, of: App = localPeer.app(app.id)) =>
      peer.repositories.deploy(
        { app: of, user: 'me@example.com', remote, branch: 'main', commit, request: `r/${commit}` },
        signal,
      ),
    [Symbol.asyncDispose]: () => peer[Symbol.asyncDispose](),
  };
}

test('deploys a commit from a git host and accepts pushes on top of it', async () => {
  await using one = await openOne();
  await using there = await startGitHost();
  const { repositories } = one.peer;
  expect(await repositories.look(at(there.url), 'main', signal)).toMatchObject({ commit: null });
  const commit = await there.copy.commit({ Procfile: 'web: echo x' });
  await there.push('main');
  expect(await repositories.look(at(there.url), 'main', signal)).toMatchObject({ commit });
  expect(await repositories.look(at(there.url), null, signal)).toMatchObject({ commit });
  expect(await one.deploy(at(there.url), commit)).toBe(null);
  expect(one.localPeer.current(one.app.id)).toMatchObject({
    number: 2,
    description: `Deploy ${commit.slice(0, 8)}`,
    slug: { commit, processTypes: { web: 'echo x' } },
  });

  await using mine = await workingCopy();
  expect((await mine.git('pull', '-q', one.peer.url(one.app), 'main')).status).toBe(0);
  await mine.commit({ Procfile: 'web: echo mine' });
  expect((await mine.git('push', one.peer.url(one.app), 'main')).output).toContain('main -> main');

  // Deploys follow a branch that was rewritten on the git host.
  await there.copy.git('checkout', '-q', '--orphan', 'other');
  const rewritten = await there.copy.commit({ Procfile: 'web: echo y' });
  await there.push('other:main');
  expect(await one.deploy(at(there.url), rewritten)).toBe(null);
  expect(one.localPeer.current(one.app.id)).toMatchObject({
    number: 4,
    slug: { processTypes: { web: 'echo y' } },
  });
  expect(await readdir(join(one.peer.dir, 'git', 'incoming'))).toEqual(['empty.git']);
});

test('reports a failed build and creates no release', async () => {
  await using one = await openOne();
  await using there = await startGitHost();
  const commit = await there.copy.commit({ Procfile: 'web: echo a\0b' });
  await there.push('main');
  expect(await one.deploy(at(there.url), commit)).toMatch(/^Cannot read line 1 of the Procfile/);
  expect(one.localPeer.current(one.app.id).number).toBe(1);
});

test('logs in to a private repository, even after a rename, without exposing the secret', async () => {
  await using one = await openOne();
  await using there = await startGitHost({ login: 'kith:s3cret' });
  const commit = await there.copy.commit({ Procfile: 'web: echo x' });
  await there.push('main');
  const look = (url: string) => one.peer.repositories.look(at(url), 'main', signal);
  const withLogin = there.url.replace('//', '//kith:s3cret@');
  expect(await look(withLogin)).toMatchObject({ commit });
  there.moved.push('old.git');
  expect(await look(withLogin.replace('blog.git', 'old.git'))).toMatchObject({ commit });
  await expect(look(there.url)).rejects.toThrow('The server asks for a login, or refused the one it got');
  const wrong = await look(withLogin.replace('s3cret', 'wr0ng')).catch(String);
  expect(wrong).toContain('refused the one it got');
  expect(wrong).not.toContain('wr0ng');
  await expect(look(withLogin.replace('blog.git', 'none.git'))).rejects.toThrow(
    'There is no such repository',
  );
});

test('blocks disallowed addresses over HTTP, SSH and the git protocol', async () => {
  await using one = await openOne();
  await using there = await startGitHost();
  one.localPeer.allowedNetworks.length = 0;
  // Every URL points to the test server, so that a broken guard would reach nothing else.
  const place = new URL(there.url).host;
  for (const url of [there.url, `ssh://git@${place}/blog.git`, `git://${place}/blog.git`]) {
    await expect(one.peer.repositories.look(at(url), 'main', signal)).rejects.toThrow(
      'Cannot connect to "127.0.0.1"',
    );
  }
  expect(there.asked).toEqual([]);
});

test(
  'passes the deploy key, checked address and first-seen host keys to ssh',
  { tags: ['ssh'] },
  async () => {
    await using one = await openOne();
    await using there = await startGitHost();
    await using dir = await tempDir();
    const commit = await there.copy.commit({ Procfile: 'web: echo x' });
    await there.push('main');
    // A fake ssh that records its arguments and runs git's command locally.
    const bin = join(dir.path, 'bin');
    await mkdir(bin);
    const script = `#!/bin/bash
printf '%s\\n' "$@" > '${dir.path}/args'
for each; do case "$each" in
  IdentityFile=*) file=\${each#*=}; ssh-keygen -y -f "\${file//\\"/}" > '${dir.path}/public' ;;
  UserKnownHostsFile=*) file=\${each#*=}; echo 'localhost ssh-ed25519 AAAA' > "\${file//\\"/}" ;;
esac; done
exec git upload-pack '${there.bare}'
`;
    await writeFile(join(bin, 'ssh'), script);
    await chmod(join(bin, 'ssh'), 0o755);
    vi.stubEnv('PATH', `${bin}:${process.env['PATH'] ?? ''}`);
    try {
      const key = makeSshKey('kith-blog');
      const { port } = new URL(there.url);
      const remote = { url: `ssh://git@localhost:${port}/blog.git`, deployKey: key.private, hostKeys: null };
      const found = await one.peer.repositories.look(remote, 'main', signal);
      expect(found).toEqual({ commit, hostKeys: 'localhost ssh-ed25519 AAAA\n' });
      expect(key.public.startsWith((await readFile(join(dir.path, 'public'), 'utf8')).trim())).toBe(true);
      const first = (await readFile(join(dir.path, 'args'), 'utf8')).split('\n');
      expect(first).toEqual(
        expect.arrayContaining([`HostKeyAlias=[localhost]:${port}`, 'StrictHostKeyChecking=accept-new']),
      );
      expect(first.find((each) => each.startsWith('HostName='))).toMatch(/^HostName=(127\.0\.0\.1|::1)$/);
      await one.peer.repositories.look({ ...remote, hostKeys: found.hostKeys }, 'main', signal);
      expect(await readFile(join(dir.path, 'args'), 'utf8')).toContain('StrictHostKeyChecking=yes');
    } finally {
      vi.unstubAllEnvs();
    }
  },
);

test('ssh-keygen reads the deploy key', { tags: ['ssh'] }, async () => {
  await using dir = await tempDir();
  const key = makeSshKey('kith-blog');
  const file = join(dir.path, 'key');
  await writeFile(file, key.private, { mode: 0o600 });
  const { stdout } = await promisify(execFile)('ssh-keygen', ['-y', '-f', file]);
  expect(stdout.trim()).toBe(key.public);
});

test("skips a commit by its message, or if the app's paths are as last deployed", async () => {
  await using one = await openOne();
  await using there = await startGitHost();
  const app = { ...one.app, layout: { ...NO_LAYOUT, watch: ['mine'] } };
  const why = async (since: string) => {
    await there.push('main');
    const commit = (await there.copy.git('rev-parse', 'HEAD')).output.trim();
    return one.peer.repositories.whySkip(
      { app, remote: at(there.url), branch: 'main', commit, since, tried: since },
      signal,
    );
  };
  const first = await there.copy.commit({ mine: '1' });
  const second = await there.copy.commit({ mine: '2' });
  await there.copy.commit({ theirs: '1' });
  expect(await why(second)).toContain("none of the app's files changed");
  expect(await why(first)).toBe(null);
  expect(await why('a'.repeat(40))).toBe(null);
  await there.copy.git('commit', '--amend', '-m', 'Words [ci skip]');
  expect(await why(first)).toContain('[ci skip]');

  const third = await there.copy.commit({ mine: '3' });
  await there.copy.git('commit', '--allow-empty', '-m', 'Release [skip ci]');
  const path = (await there.copy.git('rev-parse', '--show-toplevel')).output.trim();
  await promisify(execFile)('git', ['-C', path, 'commit', '--amend', '--allow-empty', '--no-edit'], {
    env: { PATH: process.env['PATH'], GIT_COMMITTER_NAME: 'Bot', GIT_COMMITTER_EMAIL: 'bot@example.com' },
  });
  expect(await why(second)).toBe(null);
  expect(await why(third)).toContain('[skip ci]');
});
