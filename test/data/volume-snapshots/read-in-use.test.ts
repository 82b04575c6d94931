import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, existsSync, mkdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { expect, onTestFinished, test } from 'vitest';
import { DynoFreezer } from '../../../agent/dynos/runtimes/freezing/dyno-freezer.ts';
import { readMapped } from '../../../agent/dynos/runtimes/freezing/mapped-files.ts';
import { SignalPause } from '../../../agent/dynos/runtimes/freezing/signal-pause.ts';
import { seenOf } from '../../../agent/data/volume-snapshots/last-tree.ts';
import { readInUse } from '../../../agent/data/volume-snapshots/read-in-use.ts';
import type { StillReading, StillTree } from '../../../src/interfaces/still-trees.ts';
import { COUNTER, expectStill, untilCounting } from '../../contract/freezer.ts';
import { tempDir } from '../../helpers/temp-dir.ts';
import { removeTree } from '../../../agent/lib/files/remove-tree.ts';

const AGE = 'touch -d 2020-01-01';
const LIST = `find . -printf '%p %y %m %U %T@ %l\\n' | sort; find . -type f -size -9999k -exec cksum {} + | sort`;

const sh = (cwd: string, script: string) =>
  execFileSync('bash', ['-ec', script], { cwd, encoding: 'latin1', stdio: ['ignore', 'pipe', 'pipe'] });

async function volumeWith(script: string, parent?: string) {
  const { path } = await tempDir('kith-', parent);
  onTestFinished(() => removeTree(path));
  const [source, dir] = [join(path, 'volume'), join(path, 'still')];
  mkdirSync(source);
  sh(source, script);
  const dynos = new DynoFreezer();
  const beforeFreeze: string[] = [];
  const freezer = {
    opened: dynos.opened.bind(dynos),
    mapped: dynos.mapped.bind(dynos),
    freeze(folders: readonly string[], limitMs: number) {
      for (const change of beforeFreeze.splice(0)) sh(source, change);
      return dynos.freeze(folders, limitMs);
    },
  };
  const discarded: unknown[] = [];
  const read = <T>(work: (tree: StillTree) => T | Promise<T>, more: Partial<StillReading<T>> = {}) =>
    readInUse<T>(
      { source, dir, lastPath: join(path, 'last'), freezer, mustBeCurrent: () => {} },
      {
        work: async (tree) => await work(tree),
        discard: async (result) => void discarded.push(result),
        signal: new AbortController().signal,
        ...more,
      },
    );
  const run = (file: string, ...args: string[]) => {
    const child = spawn(file, args, { cwd: source });
    const pids = [child.pid ?? NaN];
    onTestFinished(() => void child.kill('SIGKILL'));
    dynos.add('dyno', [source], async () => ({
      pausable: new SignalPause(() => pids),
      mapped: async () => readMapped(pids) ?? [],
    }));
    return child;
  };
  return { path, source, dir, beforeFreeze, discarded, read, run, dynos };
}

test('has every kind of file as it was during the freeze, and copies only those that change', async () => {
  const { source, dir, read, beforeFreeze } = await volumeWith(`
    mkdir -p a/b gone locked ../outside; echo secret >../outside/file; echo old >a/b/photo; echo x >gone/file
    echo one >first; ln first locked/second; echo odd >$'\\xff\\n'; mkfifo pipe; ln -s nowhere link
    ${AGE} a/b/photo first; truncate -s 100G sparse; echo end >>sparse; chmod 555 locked`);
  beforeFreeze.push(
    'echo new >a/b/new; mv a/b b; mv a b/a; rm -r gone; mkdir fresh; ln -s ../outside gone; echo two >>first; chmod 750 .',
  );
  await read(({ folder }) => {
    expect(sh(folder, LIST)).toBe(sh(source, LIST));
    sh(
      folder,
      `test b/photo -ef ${source}/b/photo; test first -ef locked/second; test ! first -ef ${source}/first`,
    );
    expect(sh(folder, 'tail -c 4 sparse')).toBe('end\n');
    expect(statSync(join(folder, 'sparse')).blocks).toBeLessThan(10_000);
  });
  expect(existsSync(dir)).toBe(false);
});

test('finds a change after a flood of events', async () => {
  const { source, read, beforeFreeze } = await volumeWith('mkdir far; touch a b');
  beforeFreeze.push('exec 3>a 4>b; for i in {1..60000}; do echo >&3; echo >&4; done; echo late >far/file');
  expect(await read(({ folder }) => sh(folder, LIST))).toBe(sh(source, LIST));
});

test('deleting, renaming and replacing files does not spoil a reading', async () => {
  const { source, read, discarded } = await volumeWith(`echo 1 | tee a b c; ${AGE} *`);
  const change = 'rm a; mv b moved; echo 2 >new; mv new c; echo 3 >>c';
  expect(await read(({ folder }) => sh(source, `${change}; cd ${folder}; cat a b c`))).toBe('1\n1\n1\n');
  expect(discarded).toEqual([]);
});

test('ends with one instant even if each attempt meets a hidden write to another file', async () => {
  const { source, read, discarded } = await volumeWith(`printf a | tee 0 1 2 3; ${AGE} *`);
  const write = ({ folder }: StillTree) =>
    sh(source, `sleep 0.02; printf b >${discarded.length}; ${AGE} ${discarded.length}; cat ${folder}/*`);
  expect(await read(write)).toBe('bbba');
  expect(discarded).toHaveLength(3);
});

test('only changed files look changed to the next backup, even after a cancelled one and one to another target', async () => {
  const { source, dir, read } = await volumeWith(`echo 1 | tee same sly; ${AGE} *`);
  const look = (tree: StillTree) => {
    const [same, sly] = ['same', 'sly'].map((name) =>
      seenOf(statSync(join(tree.folder, name), { bigint: true })),
    );
    return { ...tree, same, sly };
  };
  const first = await read(look);
  expect(first.ignoresCtime).toBe(false);
  sh(source, `sleep 0.02; echo 2 >sly; ${AGE} sly`);
  const cancel = new AbortController();
  const cancelled = ({ signal }: StillTree) => {
    cancel.abort(new Error('cancelled'));
    signal.throwIfAborted();
  };
  await expect(read(cancelled, { since: first.at, signal: cancel.signal })).rejects.toThrow('cancelled');
  expect(existsSync(dir)).toBe(false);
  await read(look);
  const second = await read(look, { since: first.at });
  expect(second).toMatchObject({ ignoresCtime: true, same: first.same });
  expect(second.sly).not.toBe(first.sly);
});

test('copies a mapped file, however old it looks', { tags: ['python'] }, async () => {
  const { source, read, run } = await volumeWith('');
  run('python3', '-c', COUNTER, 'count');
  await untilCounting(join(source, 'count'));
  sh(source, `${AGE} count`);
  await read(({ folder }) => expectStill(join(folder, 'count')));
});

test('finds the mapped files of a process whose first thread has ended', { tags: ['python'] }, async () => {
  const { source, run } = await volumeWith('');
  const script = `import ctypes, sys, threading
threading.Thread(target=exec, args=(sys.argv[2], {})).start()
ctypes.CDLL(None).pthread_exit(None)`;
  const { pid = NaN } = run('python3', '-c', script, 'count', COUNTER);
  await untilCounting(join(source, 'count'));
  expect(readMapped([pid])).toContain(statSync(join(source, 'count'), { bigint: true }).ino);
});

test('tries again if a process could not be inspected for a moment', async () => {
  const { source, read, dynos } = await volumeWith('echo 1 >file');
  const failures = [new Error('denied')];
  dynos.add('dyno', [source], async () => ({
    pausable: new SignalPause(() => []),
    mapped: async () => (failures.length > 0 ? Promise.reject(failures.pop()) : []),
  }));
  expect(await read(({ folder }) => sh(folder, 'cat file'))).toBe('1\n');
});

test.each(['WAL', 'DELETE'])(
  'SQLite in %s mode opens from the tree, and has the files that it names',
  async (mode) => {
    const { path, read, run } = await volumeWith('');
    await once(run(process.execPath, join(import.meta.dirname, 'busy-app.ts'), mode).stdout, 'data');
    const copy = join(path, 'copy');
    await read(({ folder }) => cpSync(folder, copy, { recursive: true }));
    using database = new DatabaseSync(join(copy, 'app.db'));
    expect(database.prepare('PRAGMA integrity_check').get()).toEqual({ integrity_check: 'ok' });
    const ids = database
      .prepare('SELECT id FROM uploads')
      .all()
      .map(({ id }) => String(id));
    expect(ids).toHaveLength(50);
    expect(ids.map((id) => readFileSync(join(copy, `upload-${id}/file`), 'utf8'))).toEqual(ids);
  },
);

test('finds a full disk before any pause', { tags: ['root'] }, async () => {
  const disk = await tempDir();
  sh('/', `mount -t tmpfs -o size=100m none ${disk.path}`);
  onTestFinished(() => void sh('/', `umount ${disk.path}; rmdir ${disk.path}`));
  const { read, beforeFreeze, dir } = await volumeWith('echo new >file', disk.path);
  beforeFreeze.push('false');
  await expect(read(() => {})).rejects.toMatchObject({ code: 'disk_full' });
  expect(existsSync(dir)).toBe(false);
});

test('readings leave no memory mappings behind, of which a process may have only 65,530', async () => {
  const { read } = await volumeWith('echo 1 >a');
  const counts: number[] = [];
  for (let reading = 0; reading < 11; reading += 1) {
    await read(() => {});
    counts.push(countGuardPages());
  }
  // koffi 3.3.6 kept the stack of each thread that had ended.
  expect(Math.min(...counts.slice(-3)) - Math.max(...counts.slice(0, 3))).toBeLessThan(4);
});

/** Each stack has a guard page. The other mappings come and go with V8's heap. */
function countGuardPages(): number {
  const pageBytes = Number(sh('/', 'getconf PAGESIZE'));
  const closed = readFileSync('/proc/self/maps', 'utf8').matchAll(/^(\w+)-(\w+) ---p/gm);
  return [...closed].filter(([, from, to]) => Number(`0x${to}`) - Number(`0x${from}`) === pageBytes).length;
}
