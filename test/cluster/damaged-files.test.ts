// @module-tag bubblewrap
// @module-tag disks
// @module-tag postgresql
// @module-tag python
// @module-tag restic
/* Walks a real data directory, so that the files of later features are damaged too. */
import { execFileSync } from 'node:child_process';
import {
  globSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
  type Dirent,
} from 'node:fs';
import { basename, join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { answers } from './apps.ts';
import { QUICK_RELEASES, SOON, useCluster } from './cluster.ts';
import { furnishHost, liveCopyCatchesUp } from './furnished-host.ts';
import type { Repo } from './repo.ts';

const TEST = { timeout: 600_000 };
/** The store and the second copies of keys and votes have their own tests. The rest is the apps' data. */
const SPARED = /^(?:store|spare|volumes\/[^./][^/]*|volumes\/\.kept|volumes\/\.mirrors\/held\/[^/]+\/files)$/;
/** The writer's count of rounds. Without it, only the user can tell which side of a live copy is newer. */
const OWN_COUNT = /^volumes\/\.mirrors\/counts\/.*\.to\./;
const SET_ASIDE = /set-aside$/;

const cluster = useCluster(2, QUICK_RELEASES);
const [ash, birch] = [cluster.peer('ash'), cluster.peer('birch')];
const cleanUp = new DisposableStack();
const counts = new Map<string, number>();
let blog: Repo;
beforeAll(async () => {
  blog = await furnishHost(cluster, cleanUp);
  await appsRun();
}, TEST.timeout);
afterAll(() => cleanUp.dispose());

function* walk(folder = '', depth = 1): Generator<{ name: string; entry: Dirent; depth: number }> {
  for (const entry of readdirSync(join(ash.dir, folder), { withFileTypes: true })) {
    const name = join(folder, entry.name);
    if (SPARED.test(name) || SET_ASIDE.test(name)) continue;
    if (entry.isDirectory()) yield* walk(name, depth + 1);
    if (name !== 'volumes' && !OWN_COUNT.test(name)) yield { name, entry, depth };
  }
}

/** The state files of features that this host does not use. */
function documentedFiles(): readonly string[] {
  const page = readFileSync(join(import.meta.dirname, '../../docs/internals/formats.md'), 'utf8');
  const names = page.matchAll(/(?:^\| |`, )`([\w-]+\.json(?:\.gz)?)`/gm).map(([, name = '']) => name);
  return [...names].filter((name) => !['kith.json', 'config.json'].includes(name));
}

function replacing(make: (path: string) => void): (path: string) => void {
  return (path) => {
    rmSync(path, { recursive: true });
    make(path);
  };
}

/** No visit and no note is lost. */
async function appsRun(): Promise<void> {
  await answers(ash, 'blog', /hello$/);
  for (const app of ['shop', 'notes', 'wiki']) {
    const count = Number(await answers(ash, app, /^\d+$/));
    expect(count, app).toBeGreaterThan(counts.get(app) ?? 0);
    counts.set(app, count);
  }
}

async function followAdvice(): Promise<void> {
  await expect.poll(() => ash.kith(['volumes:info', 'data', '-a', 'notes']), SOON).toContain('--off');
  await ash.kith(['volumes:replicate', 'data', '--off', '-a', 'notes']);
  await ash.kith(['volumes:replicate', 'data', '--peer', 'birch', '-a', 'notes']);
}

async function hostRecovers(round: string): Promise<void> {
  const hasCount = globSync('volumes/.mirrors/counts/*.to.*', { cwd: ash.dir }).length > 0;
  await ash.start();
  await appsRun();
  if (!hasCount) await followAdvice();
  await Promise.all([liveCopyCatchesUp(birch, 'notes'), liveCopyCatchesUp(ash, 'wiki')]);
  await blog.commit({ version: round });
  const pushed = await blog.push(ash, 'blog');
  expect(pushed.status, pushed.stderr).toBe(0);
  await answers(ash, 'blog', new RegExp(`^${round} `));
}

async function doctorSays(text: string | RegExp): Promise<void> {
  await expect.poll(async () => (await ash.tryKith(['doctor'])).stdout, SOON).toMatch(text);
}

test('a power cut alone sets nothing aside', TEST, async () => {
  ash.kill();
  await hostRecovers('nothing');
  expect(globSync(['set-aside', 'volumes/{.set-aside,.kept}'], { cwd: ash.dir })).toEqual([]);
});

const FILE_DAMAGE: Record<string, (path: string) => void> = {
  empty: (path) => truncateSync(path),
  'filled with zeros': (path) => writeFileSync(path, Buffer.alloc(statSync(path).size)),
  'cut short': (path) => truncateSync(path, Math.floor(statSync(path).size / 2)),
  'the JSON null': (path) => writeFileSync(path, 'null'),
  'JSON of another shape': (path) => writeFileSync(path, '[null,{"a":null},7]'),
  missing: (path) => rmSync(path),
  'a folder': replacing((path) => mkdirSync(join(path, 'inner'), { recursive: true })),
  // Modes do not stop root.
  unreadable: replacing((path) => symlinkSync(basename(path), path)),
};

test.for(Object.entries(FILE_DAMAGE))('all apps run after each file is %s', TEST, async ([name, damage]) => {
  ash.kill();
  for (const file of documentedFiles()) writeFileSync(join(ash.dir, file), '{}', { flag: 'a' });
  const isReplaced = ['missing', 'a folder', 'unreadable'].includes(name);
  const found = [...walk()].filter(({ entry }) => (isReplaced ? !entry.isDirectory() : entry.isFile()));
  expect(found.length).toBeGreaterThan(50);
  for (const each of found) damage(join(ash.dir, each.name));
  await hostRecovers(name);
});

test.for([4, 3, 2, 1])('all apps run after each folder at depth %i is a file', TEST, async (depth) => {
  ash.kill();
  const found = [...walk()].filter((each) => each.entry.isDirectory() && each.depth === depth);
  expect(found.length).toBeGreaterThan(3);
  for (const each of found) replacing((path) => writeFileSync(path, 'x'))(join(ash.dir, each.name));
  await hostRecovers(`depth ${depth}`);
  await doctorSays('has set them aside');
});

test('all apps run although each folder has a file that cannot be deleted', TEST, async () => {
  ash.kill();
  const found = [...walk()].filter(({ entry, depth }) => entry.isDirectory() && depth <= 2);
  const stuck = found.map(({ name }) => join(ash.dir, name, 'tmp-stuck'));
  for (const path of stuck) writeFileSync(path, '');
  // Some of them move.
  cleanUp.defer(() =>
    execFileSync('find', [ash.dir, '-name', 'tmp-stuck*', '-exec', 'chattr', '-i', '{}', '+']),
  );
  execFileSync('chattr', ['+i', ...stuck]);
  await hostRecovers('stuck');
});

test('votes that both copies have lost wait for the user, and other apps run', TEST, async () => {
  ash.kill();
  for (const name of globSync(['store/*.{ldb,log}', 'spare/records/votes+*'], { cwd: ash.dir }))
    truncateSync(join(ash.dir, name));
  await ash.start();
  await answers(ash, 'blog', /hello$/);
  await doctorSays(/has lost its vote .* of "kith-postgresql"/);
  for (const name of globSync('spare/records/*.lost', { cwd: ash.dir })) rmSync(join(ash.dir, name));
  await appsRun();
  await liveCopyCatchesUp(birch, 'notes');
});

test("a file in place of a volume's folder costs only that app, and spares its live copy", TEST, async () => {
  const [{ id } = { id: '' }] = await ash.call<{ id: string }[]>('/kith/apps/notes/volumes');
  ash.kill();
  for (const name of globSync(`volumes/${id}.*`, { cwd: ash.dir }))
    replacing((path) => writeFileSync(path, 'x'))(join(ash.dir, name));
  await ash.start();
  await answers(ash, 'blog', /hello$/);
  await answers(ash, 'shop', /^\d+$/);
  await doctorSays(/kith volumes:recover data -a notes/);
  expect(readdirSync(join(birch.dir, 'volumes/.mirrors/held', id, 'files')).length).toBeGreaterThan(1);
});
