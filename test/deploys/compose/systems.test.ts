/* Runs the Compose code as on Windows and macOS. Windows gets its own `node:path`, and sees this disk as drive Z:. */
import { execFileSync } from 'node:child_process';
import type * as ChildProcess from 'node:child_process';
import type * as Path from 'node:path';
import { chmodSync, readFileSync, symlinkSync } from 'node:fs';
import { buffer, text } from 'node:stream/consumers';
import { extract } from 'tar-stream';
import { afterEach, expect, test, vi } from 'vitest';
import { findSqlFiles, packSqlFiles } from '../../../cli/lib/data/databases/sql-files.ts';
import { buildEntries } from '../../../cli/lib/deploys/compose/apply/deploy-changes.ts';
import {
  digestEntries,
  listFolder,
  type Entry,
} from '../../../cli/lib/deploys/compose/apply/folder-archive.ts';
import { findProject } from '../../../cli/lib/deploys/compose/file/project.ts';
import { newReading, whileReading } from '../../../cli/lib/deploys/compose/file/reading.ts';
import { filesOf, sourceOf } from '../../../cli/lib/deploys/compose/kept/source-of.ts';
import { planFiles } from '../../../cli/lib/deploys/compose/plan/plan-project.ts';
import { nativePath, portablePath } from '../../../cli/lib/portable-path.ts';
import type { ProjectSource } from '../../../src/api/projects/project.ts';
import { tempDir } from '../../helpers/temp-dir.ts';
import { writeFiles, type Files } from './folder.ts';

const { onDisk, withDrive } = vi.hoisted(() => {
  const toDisk = (path: unknown): unknown =>
    typeof path === 'string' && /^z:/i.test(path) ? path.slice(2).replaceAll('\\', '/') : path;
  const wrap = (real: object): object =>
    Object.fromEntries(
      Object.entries(real).map(([name, value]: [string, unknown]) => [
        name,
        typeof value === 'function' && /^[a-z]/.test(name)
          ? (path: unknown, ...rest: unknown[]): unknown => value(toDisk(path), ...rest)
          : value,
      ]),
    );
  return { onDisk: toDisk, withDrive: wrap };
});
vi.mock('node:fs', async (original) => withDrive(await original()));
vi.mock('node:fs/promises', async (original) => withDrive(await original()));
// This system's git stands in for git.exe.
vi.mock('../../../outside/launch.ts', async (original) => ({
  ...(await original()),
  findProgram: () => 'git',
}));
vi.mock('node:child_process', async (original) => {
  const real = await original<typeof ChildProcess>();
  const spawnSync = (program: string, args: string[], options: object): unknown =>
    real.spawnSync(program, args.map(onDisk) as string[], options);
  return { ...real, spawnSync };
});
vi.mock('node:path', async (original) => {
  const { posix, win32 } = await original<typeof Path>();
  const names = ['basename', 'dirname', 'isAbsolute', 'join', 'relative', 'resolve'] as const;
  const ofSystem = names.map((name) => [
    name,
    (...args: [string, string]) => (process.platform === 'win32' ? win32 : posix)[name](...args),
  ]);
  return { ...posix, ...Object.fromEntries(ofSystem) };
});

type System = 'linux' | 'darwin' | 'win32';
type Options = { readonly env?: Record<string, string>; readonly earlier?: ProjectSource };

const PROJECT: Files = {
  '.env': 'USERNAME=admin\nCOMPOSE_FILE=compose.yaml:more.yaml\n',
  'compose.yaml': `
include: [parts\\db.yaml]
services:
  web:
    build: {context: .\\app, dockerfile: docker\\Dockerfile}
    env_file: web.env
    environment: {NAME: $USERNAME}
    stop_signal: 10
    volumes:
      - ./data:/data
      - .\\data\\Inner:/inner
      - \${PWD}/conf:/conf:ro
      - ~/media:/media
      - ../sibling:/sibling
      - /srv/films:/films
      - C:\\Photos:/photos
      - ./conf/site.conf:/site.conf:ro
      - ./conf/start.sh:/start.sh:ro
      - {type: volume, source: all, target: /part, volume: {subpath: a/b}}
volumes: {all: {}}
`,
  'more.yaml': 'services: {web: {extends: {file: parts/base.yaml, service: base}}}\n',
  'parts/base.yaml': 'services: {base: {volumes: ["./seed:/seed"]}}\n',
  'parts/db.yaml': 'services: {db: {image: redis, volumes: ["./db:/db"]}}\n',
  'parts/db/a': 'a\n',
  'web.env': 'A="1\n2"\n',
  'app/docker/Dockerfile': 'FROM debian\nCOPY . .\n',
  'app/.dockerignore': 'src/*.log\n',
  'app/src/main.js': 'run();\n',
  'app/src/old.log': '',
  'app/src/logo.png': Buffer.from('\u0000\r\n\n'),
  'data/Inner/a': 'a\n',
  'conf/site.conf': 'listen 80\n',
  'conf/start.sh': '#!/bin/sh\nexec serve\n',
};

function runOn(system: System): void {
  Object.defineProperty(process, 'platform', { value: system });
}
afterEach(() => runOn('linux'));

function writeProject(home: string, files: Files): void {
  writeFiles(`${home}/shop`, files);
  for (const name of Object.keys(files))
    chmodSync(`${home}/shop/${name}`, name.endsWith('.sh') ? 0o755 : 0o644);
}

function withCrlf(files: Files): Files {
  return Object.fromEntries(
    Object.entries(files).map(([name, content]) => [
      name,
      typeof content === 'string' ? content.replaceAll('\n', '\r\n') : content,
    ]),
  );
}

function onDrive(path: string): string {
  return `z:${path.replaceAll('/', '\\')}`;
}

function git(dir: string, ...args: string[]): void {
  const user = ['-c', 'user.name=Ann', '-c', 'user.email=ann@example.com'];
  execFileSync('git', ['-C', dir, ...user, ...args], { stdio: 'pipe' });
}

/** Commits `home/shop`, and clones it as Git for Windows does. Returns the home folder of the clone. */
function cloneForWindows(home: string): string {
  git(`${home}/shop`, 'init');
  git(`${home}/shop`, 'add', '--force', '.');
  git(`${home}/shop`, 'commit', '-m', 'one');
  git(home, 'clone', '-c', 'core.autocrlf=true', '-c', 'core.symlinks=false', 'shop', 'windows/shop');
  return `${home}/windows`;
}

function contents(entries: readonly Entry[]): Promise<readonly unknown[]> {
  return Promise.all(
    entries.map(async ({ header, content }) => [
      header.name,
      header.linkname,
      content && (await text(content())),
    ]),
  );
}

/** Plans `home/shop`, and lists what the run would send. */
async function run(system: System, home: string, { env, earlier }: Options = {}) {
  runOn(system);
  using _ = { [Symbol.dispose]: () => runOn('linux') };
  const found = findProject(
    system === 'win32'
      ? {
          cwd: onDrive(`${home}/shop`),
          env: { USERPROFILE: onDrive(home).toUpperCase(), USERNAME: 'ann', ...env },
        }
      : { cwd: `${home}/shop`, env: { HOME: home, PWD: `${home}/shop`, ...env } },
  );
  const reading = { ...newReading(), ...(earlier && { earlier: { source: earlier, dir: found.dir } }) };
  const plan = whileReading(reading, () => planFiles(found, {}));
  const archives = [
    ...plan.services.flatMap((each) =>
      each.source.tag === 'build' ? [buildEntries(each, each.source)] : [],
    ),
    ...plan.stores.flatMap(({ seed }) => (seed === null ? [] : [listFolder(seed, { mibMax: 1, hint: '' })])),
  ];
  const placed = JSON.stringify([plan.services, plan.stores, plan.wishes], (key, value: unknown) =>
    key === 'uid' || key === 'gid' ? undefined : value,
  );
  return {
    plan,
    /** Without the folder, and without the owners, which depend on who runs this test. */
    placeless: JSON.parse(placed.replaceAll(`/Z:${home}`, '~').replaceAll(home, '~')) as unknown,
    source: sourceOf({ found, reading, plan, kept: null }, {}),
    headers: archives.flat().map(({ header }) => header),
    contents: await Promise.all(archives.map(contents)),
    digests: await Promise.all(archives.map(digestEntries)),
  };
}

test.each([
  ['c:\\Users\\ann', '/C:/Users/ann', 'C:\\Users\\ann'],
  ['C:\\', '/C:', 'C:\\'],
  ['\\\\?\\D:\\shop', '/D:/shop', 'D:\\shop'],
  ['\\\\wsl.localhost\\Debian\\srv', '/UNC:/wsl.localhost/Debian/srv', '\\\\wsl.localhost\\Debian\\srv'],
])("Windows' %s travels as %s", (typed, portable, native) => {
  runOn('win32');
  expect([portablePath(typed), nativePath(portable)]).toEqual([portable, native]);
});

test("a CRLF clone on Windows gives Linux's plan, archives and digests", async () => {
  await using home = await tempDir();
  writeProject(home.path, { ...PROJECT, 'conf/mail.eml': 'To: ann\r\n', 'conf/tool': 'no first line\n' });
  chmodSync(`${home.path}/shop/conf/tool`, 0o755);
  symlinkSync('src/main.js', `${home.path}/shop/app/main.js`);
  const clone = cloneForWindows(home.path);
  expect(readFileSync(`${clone}/shop/conf/site.conf`, 'utf8')).toBe('listen 80\r\n');
  const [linux, windows] = [await run('linux', home.path), await run('win32', clone)];
  expect(windows.placeless).toEqual(linux.placeless);
  expect(windows.contents).toEqual(linux.contents);
  expect(windows.digests).toEqual(linux.digests);
  expect(Object.fromEntries(windows.plan.stores.map(({ key, name }) => [key, name]))).toEqual({
    './parts/db': 'dir-parts-db',
    './parts/seed': 'dir-parts-seed',
    './data': 'dir-data',
    './data/Inner': 'dir-data-inner',
    './conf': 'dir-conf',
    '~/media': 'dir-media',
    '~/sibling': 'dir-sibling',
    '/srv/films': 'dir-srv-films',
    './C:/Photos': 'dir-c-photos',
    'all/a/b': 'all-a-b',
  });
  const sent = { name: 'context/src/main.js', mode: 0o755, uid: 1_000, gid: 1_000 };
  expect(windows.headers).toContainEqual(expect.objectContaining(sent));
});

test('without git, Windows converts only scripts, and still knows what Linux has sent', async () => {
  await using one = await tempDir();
  await using other = await tempDir();
  const installer = Buffer.from('#!/bin/sh\r\n\u0000\r\n');
  writeProject(one.path, { ...PROJECT, 'conf/install.sh': installer });
  writeProject(other.path, withCrlf({ ...PROJECT, 'conf/install.sh': installer }));
  expect((await run('win32', other.path)).contents.flat()).toEqual(
    expect.arrayContaining([
      ['start.sh', undefined, '#!/bin/sh\nexec serve\n'],
      ['site.conf', undefined, 'listen 80\r\n'],
      ['install.sh', undefined, String(installer)],
    ]),
  );
  for (const home of [one.path, other.path]) {
    const linux = await run('linux', home);
    const windows = await run('win32', other.path, { earlier: linux.source });
    expect(windows.placeless).toEqual(linux.placeless);
    expect(windows.digests).toEqual(linux.digests.map((digests) => expect.arrayContaining([...digests])));
  }
});

test('Linux sends every file as it is, under the digest that it always had', async () => {
  await using home = await tempDir();
  writeProject(home.path, {
    'compose.yaml': 'services: {a: {image: b, volumes: ["./d:/d"]}}',
    'd/.DS_Store': '',
    'd/e\u0301/a.sh': '#!/bin/sh\r\n',
    'd/Z': 'z\r\n',
  });
  expect((await run('linux', home.path)).digests).toEqual([['64f2fb0eaf1d686e0fb45436c6804313e2366f27']]);
});

test("a Mac sends neither Finder's files, nor split accents, nor its user", async () => {
  await using one = await tempDir();
  await using other = await tempDir();
  writeProject(one.path, { ...PROJECT, 'data/\u00E9': '', 'data/f': '' });
  writeProject(other.path, {
    ...PROJECT,
    'data/e\u0301': '',
    'data/f': '',
    'data/._f': '',
    'app/.DS_Store': '',
  });
  const [linux, mac] = [await run('linux', one.path), await run('darwin', other.path)];
  expect([mac.placeless, mac.contents, mac.digests]).toEqual([
    linux.placeless,
    linux.contents,
    linux.digests,
  ]);
  expect(new Set(mac.headers.flatMap(({ uid }) => uid ?? []))).toEqual(new Set([1_000]));
  expect(mac.plan.services.at(-1)?.files['/site.conf']).toMatchObject({ uid: 1_000, gid: 1_000 });
});

test("a Mac keeps a file's owner if the service runs as that user", async () => {
  await using home = await tempDir();
  const uid = process.getuid?.();
  writeProject(home.path, {
    'compose.yaml': `services: {a: {image: b, user: "${uid}", volumes: ["./k:/k"]}}`,
    k: '',
  });
  expect((await run('darwin', home.path)).plan.services[0]?.files['/k']?.uid).toBe(uid);
});

test("Windows keeps a host's file and a mounted file's access from the last run, and opens no path of a host", async () => {
  await using home = await tempDir();
  writeFiles(home.path, { 'host/zone': 'UTC', 'host/films/a': '' });
  const volumes = [`${home.path}/host/zone:/zone:ro`, `${home.path}/host/films:/films`, './key:/key:ro'];
  writeProject(home.path, {
    'compose.yaml': JSON.stringify({ services: { a: { image: 'b', volumes } } }),
    key: 'k',
  });
  chmodSync(`${home.path}/shop/key`, 0o600);
  const linux = await run('linux', home.path);
  chmodSync(`${home.path}/shop/key`, 0o666);
  const windows = await run('win32', home.path, { earlier: linux.source });
  expect(windows.plan.services[0]?.files).toEqual(linux.plan.services[0]?.files);
  expect(windows.plan.stores).toMatchObject([{ source: `${home.path}/host/films`, seed: null }]);
});

test('Windows refuses a context on a host, and a mount of a link that git wrote as text', async () => {
  await using home = await tempDir();
  writeProject(home.path, {
    'compose.yaml': 'services: {a: {image: b, volumes: ["./data:/data"]}}',
    'built.yaml': `services: {a: {build: ${home.path}/shop/real}}`,
    'real/Dockerfile': 'FROM debian',
  });
  symlinkSync('real', `${home.path}/shop/data`);
  const clone = cloneForWindows(home.path);
  await expect(run('win32', clone)).rejects.toThrow('checked out as a text file');
  await expect(run('win32', clone, { env: { COMPOSE_FILE: 'built.yaml' } })).rejects.toThrow(
    'a path on Linux',
  );
});

test('a host repeats a run from Windows with the kept files', async () => {
  await using home = await tempDir();
  writeProject(home.path, withCrlf(PROJECT));
  const { plan, source } = await run('win32', home.path);
  const again = whileReading(newReading(source), () => planFiles(filesOf('shop', source), {}));
  expect([again.services, again.stores]).toEqual([plan.services, plan.stores]);
});

test.each(['linux', 'win32'] as const)('COMPOSE_FILE takes both separators on %s', async (system) => {
  await using home = await tempDir();
  writeProject(home.path, PROJECT);
  const more = `${home.path}/shop/more.yaml`;
  for (const separator of ':;') {
    const env = { COMPOSE_FILE: `compose.yaml${separator}${system === 'win32' ? onDrive(more) : more}` };
    const { source } = await run(system, home.path, { env });
    expect(source.compose_files).toEqual([`${source.dir}/compose.yaml`, `${source.dir}/more.yaml`]);
  }
});

test('pg:psql uploads the files of Windows under the names that psql asks for', async () => {
  await using dir = await tempDir();
  writeFiles(dir.path, {
    'db/schema.sql': "\\ir parts/a.sql\r\n\\i 'db\\\\parts\\\\b.sql'\r\n",
    'db/parts/a.sql': '\\copy cats from db/cats.csv\r\n',
    'db/parts/b.sql': '\\ir c.sql\r\n',
    'db/parts/c.sql': '',
    'db/cats.csv': '',
  });
  runOn('win32');
  const files = await findSqlFiles(onDrive(`${dir.path}/db/schema.sql`), onDrive(dir.path));
  const names: string[] = [];
  for await (const entry of packSqlFiles(files, (error) => expect.unreachable(error.message)).pipe(
    extract(),
  )) {
    names.push(entry.header.name.replace(`Z:${dir.path}/`, ''));
    await buffer(entry);
  }
  expect(names).toEqual(['c.sql', 'db/cats.csv', 'db\\parts\\b.sql', 'db/parts/a.sql', 'db/schema.sql']);
});
