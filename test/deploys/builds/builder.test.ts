import { randomInt } from 'node:crypto';
import { readFile, readdir, statfs } from 'node:fs/promises';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { expect, onTestFinished, test, vi } from 'vitest';
import { awaitStack } from '../../../agent/deploys/builds/await-stack.ts';
import type { Command } from '../../../src/ledger/command.ts';
import { eventually } from '../../helpers/eventually.ts';
import { Gate } from '../../helpers/gate.ts';
import { tempDir } from '../../helpers/temp-dir.ts';
import { openBuildPeer, tarFiles, writeFiles } from './build-peer.ts';
import { IMPORTED } from './fake-host.ts';
import { PROVIDER_VAR } from '../../../src/lib/databases/servers.ts';
import { slugOf } from '../../ledger/builders.ts';

vi.mock('node:fs/promises', { spy: true });

function recorded(commands: readonly Command[]) {
  return commands.filter((command) => command.type === 'build.record');
}

test("builds a database server's scripts on a disk that is too full for other builds", async () => {
  await using peer = await openBuildPeer();
  const [app, files] = [peer.localPeer.createApp('blog'), { Procfile: 'server: ./start' }];
  vi.mocked(statfs).mockResolvedValue(Object.assign(await statfs('.'), { bavail: 768, bsize: 1024 ** 2 }));
  onTestFinished(() => void vi.mocked(statfs).mockReset());
  expect((await peer.build(app, files)).output).toContain('768 MiB free');
  expect((await peer.build(app, files, { isUrgent: true })).outcome.status).toBe('succeeded');
});

test('converts Windows line endings in scripts only', async () => {
  await using peer = await openBuildPeer();
  const app = peer.localPeer.createApp('blog');
  const { output } = await peer.build(app, {
    Procfile: 'web: ./start',
    start: '#!/bin/sh\r\necho up\r\n',
    'setup.sh': 'cd /tmp\r\n',
    'page.txt': 'one\r\ntwo\r\n',
    'unix.sh': '#!/bin/sh\nprintf "\r"\n',
  });
  expect(output).toMatch(
    /Converting Windows line endings so that Linux can run these scripts: (?:start, setup\.sh|setup\.sh, start)\n/,
  );
  const slug = await peer.slug(app);
  const read = (name: string): Promise<string> => readFile(join(slug, name), 'utf8');
  expect(await Promise.all(['start', 'setup.sh', 'page.txt', 'unix.sh'].map(read))).toEqual([
    '#!/bin/sh\necho up\n',
    'cd /tmp\n',
    'one\r\ntwo\r\n',
    '#!/bin/sh\nprintf "\r"\n',
  ]);
});

test("creates a slug, release and build record, with output like Heroku's", async () => {
  await using peer = await openBuildPeer();
  const app = peer.localPeer.createApp('blog');
  const { outcome, output, build } = await peer.build(app, {
    Procfile: 'web: ./run\nworker: ./work',
    run: 'x',
  });
  expect(outcome.status).toBe('succeeded');
  expect(output).toBe(
    [
      '-----> Building on the Kith stack',
      '-----> Determining which buildpack to use for this app',
      '-----> Using buildpack: procfile',
      '-----> Procfile app detected',
      '       Nothing to compile: using the commands in the Procfile',
      '-----> Build succeeded!',
      '-----> Discovering process types',
      '       Procfile declares types    -> web, worker',
      '',
      '-----> Compressing...',
      '       Done: 0.0M',
      '-----> Launching...',
      '       Released v2',
      "       The app's address is http://blog.localhost:8080/",
      '',
      '',
    ].join('\n'),
  );
  const release = peer.localPeer.current(app.id);
  expect(release.description).toBe('Deploy 0b0e75c1');
  expect(release.slug).toMatchObject({
    arch: 'any',
    processTypes: { web: './run', worker: './work' },
    buildpack: 'Procfile',
    commit: '0b0e75c1d2e3f405',
  });
  expect((await readdir(await peer.slug(app))).sort()).toEqual(['Procfile', 'run']);
  await eventually(() => recorded(peer.localPeer.commands).length > 0);
  expect(recorded(peer.localPeer.commands)[0]).toMatchObject({
    build,
    status: 'succeeded',
    buildpacks: ['procfile'],
  });
  expect(peer.logged).toEqual(['Build started by user me@example.com']);
});

test('dates a slug after all earlier ones, and its variant alike', async () => {
  await using peer = await openBuildPeer();
  const app = peer.localPeer.createApp('blog');
  const files = { Procfile: 'web: echo x' };
  const fileTimes = { givenMs: 4e12, firstMs: 4e12, lastMs: 4e12 };
  peer.localPeer.rollback(app.id, { ...slugOf('from a clock that is ahead'), fileTimes });
  await peer.build(app, files);
  const release = peer.localPeer.current(app.id);
  const slug = release.slug!;
  expect(slug.fileTimes?.givenMs).toBe(4e12 + 1_000);
  const source = await tarFiles(files);
  const job = { app, release, slug, arch: 'arm64', print: () => {}, signal: new AbortController().signal };
  expect((await peer.builds.buildVariant(job, () => source)).id).toBe(slug.id);
});

test('builds one slug for all database servers with the same scripts', async () => {
  await using peer = await openBuildPeer();
  const one = peer.localPeer.createApp('one');
  const two = peer.localPeer.createApp('two');
  const files = { Procfile: 'web: echo x', 'b/c': '1', a: '2' };
  for (const app of [one, two, two]) {
    peer.localPeer.setConfig(app.id, { [PROVIDER_VAR]: 'postgresql' });
    await peer.build(app, files);
  }
  expect(peer.localPeer.current(one.id).slug?.id).toBe(peer.localPeer.current(two.id).slug?.id);
});

test('lists the recognized files when no buildpack detects the app', async () => {
  await using peer = await openBuildPeer();
  const app = peer.localPeer.createApp('blog');
  const { outcome, output } = await peer.build(app, { README: 'x' });
  expect(outcome.status).toBe('failed');
  expect(output).toContain(' !     No default language could be detected for this app.\n');
  expect(output).toMatch(/ !\n !     Push failed\n$/);
  expect(peer.localPeer.current(app.id).number).toBe(1);
});

test('skips an invalid Procfile line, unless the app would lose a process type', async () => {
  await using peer = await openBuildPeer();
  const app = peer.localPeer.createApp('blog');
  const { outcome, output } = await peer.build(app, { Procfile: 'web echo x\nnonsense\njob: y\n' });
  expect(outcome.status, output).toBe('succeeded');
  expect(output).toContain('Cannot read line 2 of the Procfile: found "nonsense"');
  const mistyped = await peer.build(app, { Procfile: 'web: echo x\njob; y\n' });
  expect(mistyped.output).toContain('would lose its process type "job"');
  expect(peer.localPeer.current(app.id).slug?.processTypes).toEqual({ web: 'echo x', job: 'y' });
});

test('records a failed build and its reason without changing the app', async () => {
  await using peer = await openBuildPeer();
  await using packs = await tempDir();
  await writeFiles(packs.path, {
    'bin/detect': '#!/bin/sh\necho Broken',
    'bin/compile': '#!/bin/sh\necho "compiling"\necho "it broke" >&2\nexit 3',
  });
  const app = peer.localPeer.createApp('blog');
  peer.localPeer.setBuildpacks(app.id, [packs.path]);
  const { outcome, output, build } = await peer.build(app, { x: 'y' });
  expect(outcome).toEqual({ status: 'failed', reason: 'failed to compile Broken app.' });
  expect(output).toContain('compiling\nit broke\n !     Push rejected, failed to compile Broken app.\n');
  expect(peer.localPeer.current(app.id).number).toBe(1);
  const [record] = await eventually(() => {
    const found = recorded(peer.localPeer.commands);
    return found.length > 0 ? found : null;
  });
  expect(record).toMatchObject({ status: 'failed', release: null });
  const live = peer.builds.output(build);
  expect(live === null ? null : await text(live)).toBe(output);
});

test('runs buildpacks in order with the classic API: environment, config files, cache, export and release', async () => {
  await using peer = await openBuildPeer();
  await using packs = await tempDir();
  await writeFiles(packs.path, {
    'one/bin/detect': '#!/bin/sh\necho One',
    'one/bin/compile': `#!/bin/sh
      echo "stack $STACK version $SOURCE_VERSION secret [$SECRET] file $(cat "$3/SECRET")"
      echo "cached $(cat "$2/mark" 2>/dev/null)"; echo kept > "$2/mark"
      echo one > "$1/one.txt"
      echo 'export FROM_ONE=yes' > "$(dirname "$0")/../export"`,
    'one/bin/release': '#!/bin/sh\nprintf "default_process_types:\\n  web: from one\\n"',
    'two/bin/detect': '#!/bin/sh\ntest -f "$1/one.txt" && echo Two',
    'two/bin/compile':
      '#!/bin/sh\necho "from one: $FROM_ONE"\nmkdir -p "$1/.profile.d"\necho export A=1 > "$1/.profile.d/a.sh"',
    'two/bin/release': '#!/bin/sh\nprintf "default_process_types:\\n  web: from two\\n"',
  });
  const app = peer.localPeer.createApp('blog');
  peer.localPeer.setConfig(app.id, { SECRET: 'sesame' });
  peer.localPeer.setBuildpacks(app.id, [join(packs.path, 'one'), join(packs.path, 'two')]);
  const first = await peer.build(app, { x: 'y' });
  expect(first.output).toContain('stack heroku-24 version 0b0e75c1d2e3f405 secret [] file sesame\ncached \n');
  expect(first.output).toContain('from one: yes\n');
  expect(peer.localPeer.current(app.id).slug).toMatchObject({
    processTypes: { web: 'from two' },
    buildpack: 'Two',
  });
  expect(await readFile(join(await peer.slug(app), '.profile.d', 'a.sh'), 'utf8')).toBe('export A=1\n');
  expect((await peer.build(app, { x: 'y' })).output).toContain('cached kept\n');
  await peer.builds.purgeCache(app.id);
  expect((await peer.build(app, { x: 'y' })).output).toContain('cached \n');
});

test("gives builds the same internal port address as this peer's dynos", async () => {
  await using peer = await openBuildPeer();
  await using packs = await tempDir();
  await writeFiles(packs.path, {
    'bin/detect': '#!/bin/sh\necho Asking',
    'bin/compile': '#!/bin/sh\necho "at $(cat "$3/URL")"',
  });
  const app = peer.localPeer.createApp('blog');
  peer.localPeer.setConfig(app.id, { URL: 'redis://kith.internal:61001' });
  peer.localPeer.setBuildpacks(app.id, [packs.path]);
  expect((await peer.build(app, { x: 'y' })).output).toContain('at redis://127.64.0.1:61001\n');
});

test("runs builds as non-root, without the agent's data or environment", async () => {
  await using peer = await openBuildPeer();
  await using packs = await tempDir();
  await writeFiles(packs.path, {
    'bin/detect': '#!/bin/sh\necho Nosy',
    'bin/compile': `#!/bin/sh
      echo "uid $(id -u)"
      ls ${peer.dir}/blobs ${peer.dir}/secret 2>&1 | head -3
      env | grep -c KITH_TEST_SECRET`,
  });
  await writeFiles(peer.dir, { secret: 'key' });
  process.env['KITH_TEST_SECRET'] = 'x';
  const app = peer.localPeer.createApp('blog');
  peer.localPeer.setBuildpacks(app.id, [packs.path]);
  const { output } = await peer.build(app, { x: 'y' });
  delete process.env['KITH_TEST_SECRET'];
  expect(output).not.toContain('uid 0\n');
  expect(output).toContain('\n0\n');
  expect(output).not.toMatch(/^secret$/m);
});

test('excludes git files and .slugignore matches from the slug', async () => {
  await using peer = await openBuildPeer();
  const app = peer.localPeer.createApp('blog');
  await peer.build(app, {
    Procfile: 'web: echo x',
    '.gitignore': 'x',
    '.slugignore': '*.psd\n/test\n',
    'art/logo.psd': 'x',
    'art/logo.png': 'x',
    'test/a': 'x',
  });
  const slug = await peer.slug(app);
  expect((await readdir(slug, { recursive: true })).sort()).toEqual([
    '.slugignore',
    'Procfile',
    'art',
    'art/logo.png',
  ]);
});

test('ignores a Procfile that the build replaced with a symlink', async () => {
  await using peer = await openBuildPeer();
  await using packs = await tempDir();
  await writeFiles(packs.path, {
    'bin/detect': '#!/bin/sh\necho Sly',
    'bin/compile': '#!/bin/sh\nrm -f "$1/Procfile"; ln -s /etc/hosts "$1/Procfile"',
  });
  const app = peer.localPeer.createApp('blog');
  peer.localPeer.setBuildpacks(app.id, [packs.path]);
  const { outcome } = await peer.build(app, { Procfile: 'web: echo x' });
  expect(outcome.status).toBe('succeeded');
  expect(peer.localPeer.current(app.id).slug?.processTypes).toEqual({});
});

test('a build past its deadline is killed with all of its processes', async () => {
  await using peer = await openBuildPeer({ deadlineMs: 1_500 });
  await using packs = await tempDir();
  // A unique argument identifies these processes on the host.
  const seconds = randomInt(1_000_000, 10_000_000);
  await writeFiles(packs.path, {
    'bin/detect': '#!/bin/sh\necho Slow',
    'bin/compile': `#!/bin/sh\nsleep ${seconds} & sleep ${seconds}`,
  });
  const app = peer.localPeer.createApp('blog');
  peer.localPeer.setBuildpacks(app.id, [packs.path]);
  const { outcome, output } = await peer.build(app, { x: 'y' });
  expect(outcome.status).toBe('failed');
  expect(output).toContain('the build took longer than');
  await eventually(async () => {
    for (const pid of (await readdir('/proc')).filter((name) => /^\d+$/.test(name))) {
      const line = await readFile(`/proc/${pid}/cmdline`, 'utf8').catch(() => '');
      if (line === `sleep\0${seconds}\0`) return false;
    }
    return true;
  });
  expect(await readdir(join(peer.dir, 'build-cache', '.work')).catch(() => ['bin'])).toEqual(['bin']);
});

test("requires an admin for a host buildpack in app.json, even if the request's list is empty", async () => {
  await using peer = await openBuildPeer();
  await using packs = await tempDir();
  await writeFiles(packs.path, {
    'bin/detect': '#!/bin/sh\necho Mine',
    'bin/compile': '#!/bin/sh\necho compiled',
  });
  const app = peer.localPeer.createApp('blog', IMPORTED);
  const files = { 'app.json': JSON.stringify({ buildpacks: [{ url: packs.path }] }) };
  for (const request of [{}, { buildpacks: [] }]) {
    const { outcome, output } = await peer.build(app, files, request);
    expect(outcome.status).toBe('failed');
    expect(output).toContain(`Only an admin of the cluster may set the buildpack "${packs.path}"`);
    expect(output).not.toContain('compiled');
  }
  // Allowed once an admin has set it on the app or in the request, which the API checks.
  expect((await peer.build(app, files, { buildpacks: [packs.path] })).output).toContain('compiled');
  peer.localPeer.setBuildpacks(app.id, [packs.path]);
  expect((await peer.build(app, files, { buildpacks: [] })).output).toContain('compiled');
});

test('queues builds and reports their position', async () => {
  await using peer = await openBuildPeer();
  await using packs = await tempDir();
  await using gate = await Gate.build();
  await writeFiles(packs.path, {
    'bin/detect': '#!/bin/sh\necho Patient',
    'bin/compile': `#!/bin/sh\n${gate.command}`,
  });
  const apps = ['one', 'two', 'three'].map((name) =>
    peer.localPeer.createApp(name, { buildpacks: [packs.path] }),
  );
  const building = Promise.all(apps.map((app) => peer.build(app, { x: 'y' })));
  await eventually(() => apps.every(({ id }) => peer.builds.pending(id).length === 1));
  gate.open();
  const ended = await building;
  expect(ended.map(({ outcome }) => outcome.status)).toEqual(['succeeded', 'succeeded', 'succeeded']);
  const waits = ended.map(({ output }) =>
    [...output.matchAll(/Waiting: (\d)/g)].map(([, ahead]) => ahead).join(),
  );
  expect(waits.filter((text) => text !== '').sort()).toEqual(['1', '2,1']);
});

test('a build stays listed after its app is destroyed, and is cancelled when the agent stops', async () => {
  const peer = await openBuildPeer();
  await using packs = await tempDir();
  await writeFiles(packs.path, {
    'bin/detect': '#!/bin/sh\necho Slow',
    'bin/compile': '#!/bin/sh\necho ready\nsleep 600',
  });
  const app = peer.localPeer.createApp('blog', { buildpacks: [packs.path] });
  const building = peer.build(app, { x: 'y' });
  const [pending] = await eventually(() => {
    const all = peer.builds.pending(app.id);
    return all.length > 0 ? all : null;
  });
  const live = peer.builds.output(pending?.build ?? '');
  let seen = '';
  live?.on('data', (data: Buffer) => (seen += data.toString()));
  await eventually(() => seen.includes('ready\n'));
  peer.localPeer.destroyApp(app.id);
  expect(peer.builds.pending(app.id)).toMatchObject([{ build: pending?.build }]);
  await peer[Symbol.asyncDispose]();
  expect((await building).outcome).toMatchObject({ status: 'failed' });
});

test('reports a missing or invalid buildpack', async () => {
  await using peer = await openBuildPeer();
  const app = peer.localPeer.createApp('blog');
  for (const [pack, message] of [
    ['heroku/cobol', 'Unknown buildpack "heroku/cobol"'],
    ['/nowhere/at/all', '"/nowhere/at/all" is not a buildpack'],
    ['http://127.0.0.1:9/x.tgz', 'Cannot fetch buildpack "http://127.0.0.1:9/x.tgz"'],
    ['http://127.0.0.1:9/x.git#main', 'Cannot fetch buildpack "http://127.0.0.1:9/x.git#main"'],
  ] as const) {
    peer.localPeer.setBuildpacks(app.id, [pack]);
    expect((await peer.build(app, { x: 'y' })).output).toContain(message);
  }
});

test('skips the postdeploy script for a database that arrives during the build', async () => {
  await using peer = await openBuildPeer({
    peersForReplication(id): [] {
      if (id !== undefined) peer.localPeer.setConfig(id, { DATABASE_URL: 'postgres://db.example/blog' });
      return [];
    },
  });
  const app = peer.localPeer.createApp('blog', { buildpacks: ['procfile'] });
  const files = { Procfile: 'web: true', 'app.json': '{"scripts":{"postdeploy":"reset"}}' };
  expect((await peer.build(app, files)).outcome).toMatchObject({
    status: 'succeeded',
    skipsPostdeploy: true,
  });
});

test('a build that needs a rediss:// URL names KITH_REDIS_TLS, and works with it', async () => {
  await using peer = await openBuildPeer();
  await using packs = await tempDir();
  await writeFiles(packs.path, {
    'bin/detect': '#!/bin/sh\necho Classic',
    'bin/compile': `#!/bin/sh\ngrep -qs ^rediss: "$3/REDIS_TLS_URL" || ! echo "KeyError: 'REDIS_TLS_URL'"`,
  });
  const app = peer.localPeer.createApp('blog', { buildpacks: [packs.path] });
  const config = { REDIS_URL: 'redis://kith_a:secret@kith.internal:20000/0' };
  peer.localPeer.setConfig(app.id, config);
  const { output } = await peer.build(app, { Procfile: 'web: true' });
  peer.localPeer.setConfig(app.id, { ...config, KITH_REDIS_TLS: 'true' });
  expect((await peer.build(app, { Procfile: 'web: true' })).outcome.status).toBe('succeeded');
  expect(output).toContain('KITH_REDIS_TLS=true');
});

test('the buildpacks of one build share a writable /app', { tags: ['bubblewrap'] }, async () => {
  await using peer = await openBuildPeer();
  await using packs = await tempDir();
  await writeFiles(packs.path, {
    'bin/detect': '#!/bin/sh\necho Classic',
    'bin/compile': '#!/bin/sh -e\necho >>/app/turns\necho "turn $(wc -l </app/turns)"',
  });
  const app = peer.localPeer.createApp('blog', { buildpacks: [packs.path, packs.path] });
  const turns = async () => (await peer.build(app, { Procfile: 'web: true' })).output.match(/turn \d/g);
  expect(await turns()).toEqual(['turn 1', 'turn 2']);
  expect(await turns()).toEqual(['turn 1', 'turn 2']);
});

test('only the first build waits for a database when the stack is ready', async () => {
  await using peer = await openBuildPeer();
  const addon = { name: 'pg-1', service: 'kith-postgresql', state: 'provisioning' };
  const addons = new Map([['id', addon]]);
  const app = peer.localPeer.createApp('blog', { addons: addons as never });
  const files = { Procfile: 'web: true' };
  const request = { app: app.id, build: 'first', user: 'me', request: null, version: null, bundle: null };
  let output = '';
  await peer.builds.run({ ...request, source: await tarFiles(files) }, (line) => {
    output += line;
    if (line.includes('Waiting')) addons.clear();
  });
  expect(output).toMatch(/^ +Waiting for the add-on pg-1[^]*Released/);
  addons.set('id', addon);
  expect((await peer.build(app, files)).output).not.toContain('Waiting');
});

test('a waiting build explains itself once, and then names only new phases', async () => {
  await using peer = await openBuildPeer();
  const { localPeer } = peer;
  const steps = ['loading, 5%', 'loading, 5%', 'loading, 10%', 'packing'].map((progress) => ({
    message: `Host waits: ${progress}`,
    progress,
  }));
  const lines: string[] = [];
  const parts = { localPeer, awaited: () => steps.shift() ?? null };
  await awaitStack(
    parts,
    localPeer.createApp('blog').id,
    (line) => lines.push(line.trim()),
    new AbortController().signal,
  );
  expect(lines.slice(1)).toEqual(['Host waits: loading, 5%', 'packing']);
});
