import { once } from 'node:events';
import { existsSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { expect, onTestFinished, test } from 'vitest';
import { readMapped } from '../../../agent/dynos/runtimes/freezing/mapped-files.ts';
import { SignalPause } from '../../../agent/dynos/runtimes/freezing/signal-pause.ts';
import { seenOf } from '../../../agent/data/volume-snapshots/last-tree.ts';
import { systemCall } from '../../../agent/lib/files/system-calls.ts';
import type { StillTree } from '../../../src/interfaces/still-trees.ts';
import { COUNTER, expectStill, untilCounting } from '../../contract/freezer.ts';
import { tempDir } from '../../helpers/temp-dir.ts';
import { AGE, LIST, sh, volumeWith } from './volume-in-use.ts';

/** Makes the volume's root a busy folder. */
const LOG = 'echo 1 >.log';
const CTIMES = `find . -type f -printf '%p %C@ %n\\n' | sort`;
/** Too large to stage as a whole. */
const LIBRARY = `truncate -s 100M film; ${AGE} film`;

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
  const { source, read, beforeFreeze } = await volumeWith('mkdir far; touch a b far/c');
  beforeFreeze.push('exec 3>a 4>b; for i in {1..60000}; do echo >&3; echo >&4; done; echo late >far/file');
  expect(await read(({ folder }) => sh(folder, LIST))).toBe(sh(source, LIST));
});

test('leaves resting folders alone, and writes nothing about them the second time', async () => {
  const { path, source, read, attempts } = await volumeWith(
    `mkdir -p a/b c db; echo 1 | tee a/b/photo a/photo c/photo; ${AGE} */photo a/b/photo; echo 1 >db/rows`,
  );
  const before = sh(source, CTIMES);
  await read(() => expect(sh(source, CTIMES)).toBe(before));
  expect(attempts.map(({ inPlace }) => inPlace?.map((each) => each.split('/')[1]))).toEqual([['a', 'c']]);
  const rowsOfLibrary = () => {
    using list = new DatabaseSync(join(path, 'last'));
    return list.prepare("SELECT * FROM files WHERE path NOT LIKE '%db%'").all();
  };
  const rows = rowsOfLibrary();
  await read(() => {}, { since: () => attempts[0]!.at });
  expect(attempts[1]?.ignoresCtime).toBe(true);
  expect(rowsOfLibrary()).toEqual(rows);
  expect(sh(source, CTIMES)).toBe(before);
});

test.each([
  ['', 'skipped'],
  ['rm a/2', 'read'],
  [`echo 2 >a/1; ${AGE} a/1`, 'read'],
])('a second reading after "%s" is %s', async (change, outcome) => {
  const { source, read } = await volumeWith(`mkdir a; echo 1 | tee a/1 a/2; ${AGE} a/*`);
  const first = await read(({ at }) => at);
  sh(source, `${change}\nsleep 0.11`);
  // Another schedule sees the change first.
  await read(() => {});
  expect(await read(() => 'read', { since: () => first, ifUnchanged: () => 'skipped' })).toBe(outcome);
});

test('deleting, renaming and replacing files in a busy folder does not spoil a reading', async () => {
  const { source, read, attempts } = await volumeWith(`echo 1 | tee a b c; ${AGE} *; ${LOG}`);
  const change = 'rm a; mv b moved; echo 2 >new; mv new c; echo 3 >>c';
  expect(await read(({ folder }) => sh(source, `${change}; cd ${folder}; cat a b c`))).toBe('1\n1\n1\n');
  expect(attempts).toHaveLength(1);
});

test('ends with one instant even if each attempt loses a file in another resting folder', async () => {
  const { source, read, attempts } = await volumeWith(`mkdir 1 2 3; echo 1 | tee {1,2,3}/{a,b}; ${AGE} */*`);
  const remove = ({ folder }: StillTree) =>
    sh(source, `rm ${attempts.length}/a; cd ${folder}; ls */* | xargs; cat ${attempts.length}/a`);
  expect(await read(remove)).toBe('1/b 2/b 3/a 3/b\n1\n');
});

test('discards a reading during which a link led out of the volume, however briefly', async () => {
  const { source, read } = await volumeWith(
    `mkdir -p a/b ../outside/b; echo secret >../outside/b/file; echo own >a/b/file; ${AGE} a/b/file; cd a; ${LOG}`,
  );
  const swap = ({ folder }: StillTree) =>
    sh(source, `mv a x; ln -s ../outside a; cat ${folder}/a/b/file; rm a; mv x a`);
  expect(await read(swap)).toBe('own\n');
});

test('discards a reading during which a folder and a link changed places and back', async () => {
  const { source, read } = await volumeWith(
    `mkdir -p a/b ../outside/b; echo other >../outside/b/file; echo own >a/b/file; ${AGE} a/b/file; ln -s ../outside x; cd a; ${LOG}`,
  );
  const [AT_FDCWD, RENAME_EXCHANGE] = [-100, 2];
  const at = (name: string) => Buffer.from(`${source}/${name}\0`);
  const exchange = (from: string, to: string) =>
    systemCall('renameat2', AT_FDCWD, at(from), AT_FDCWD, at(to), RENAME_EXCHANGE);
  const swap = ({ folder }: StillTree) => {
    exchange('x', 'a');
    const text = sh(folder, 'cat a/b/file');
    exchange('a', 'x');
    return text;
  };
  expect(await read(swap)).toBe('own\n');
});

test('shares its list with an agent of format 22, which expects a row for each file of each tree', async () => {
  const { path, source, read, attempts } = await volumeWith(`echo 1 >a; ${AGE} a`);
  const first = await read(({ at }) => at);
  const stats = statSync(join(source, 'a'), { bigint: true });
  const older = Date.now();
  {
    using list = new DatabaseSync(join(path, 'last'));
    expect(list.prepare('SELECT * FROM tree').all()).toEqual([]);
    list.exec(`DELETE FROM files; INSERT INTO tree VALUES (${older})`);
    list
      .prepare("INSERT INTO files VALUES ('tree/a', ?, ?, ?)")
      .run(older, seenOf(stats), `${stats.ctimeNs}`);
  }
  for (const since of [first, older]) await read(() => {}, { since: () => since });
  expect(attempts.map(({ ignoresCtime }) => ignoresCtime)).toEqual([false, false, true]);
});

test('uploads into many small folders leave a large library without links', async () => {
  const { source, read, attempts } = await volumeWith(
    `mkdir -p library/{a,b,edited} 1 2 3; touch -d 2020-01-01 library/{a,b}/{1..500} {1,2,3}/old; touch library/edited/photo`,
  );
  const before = sh(source, `cd library; ${CTIMES}`);
  const upload = ({ folder }: StillTree) =>
    sh(source, `touch ${attempts.length}/new; cd ${folder}; echo ?/new`);
  expect(await read(upload)).toBe('1/new 2/new\n');
  expect(sh(source, `cd library; ${CTIMES}`)).toBe(before);
});

test('links every file for a reader that does not follow the links', async () => {
  const { read } = await volumeWith(`mkdir a; echo 1 | tee a/1 a/2; ${AGE} a/*; ${LOG}`);
  const count = ({ folder }: StillTree) => Number(sh(folder, 'find . -type f | wc -l'));
  expect(await read(count, { filesIn: (files) => files })).toBe(3);
});

test.each([
  ['a small volume', '', ''],
  ['a database in a library', `${LIBRARY}; mkdir -p pg/global; cd pg; touch global/pg_control;`, 'pg/'],
])(
  'ends with one instant of %s even if each attempt meets a hidden write to another file',
  async (_, start, at) => {
    const { source, readAll, attempts } = await volumeWith(`${start} printf a | tee 1 2 3 4; ${AGE} ?`);
    const write = ({ folder }: StillTree) =>
      sh(
        source,
        `sleep 0.02; printf b >${at}${attempts.length}; ${AGE} ${at}${attempts.length}; cat ${folder}/${at}?`,
      );
    expect(await readAll(write)).toEqual({ result: 'bbba', unsettled: undefined });
  },
);

test('names the files that a tagger edits to the end, instead of copying the library', async () => {
  const { source, readAll, attempts } = await volumeWith(`${LIBRARY}; printf a | tee é{1,2,3,4}; ${AGE} *`);
  const { unsettled } = await readAll(({ folder }) =>
    sh(source, `test film -ef ${folder}/film; printf b >é${attempts.length}`),
  );
  expect(unsettled).toEqual({ count: 1, paths: ['é3'] });
});

test.each([
  ['resting', ''],
  ['busy', LOG],
])(
  'only changed files of a %s folder look changed to the next backup, even after a cancelled one and one to another target',
  async (_, more) => {
    const { source, dir, read } = await volumeWith(`echo 1 | tee same sly; ${AGE} *; ${more}`);
    const look = (tree: StillTree) => {
      const [same, sly] = ['same', 'sly'].map((name) =>
        seenOf(statSync(join(tree.folder, name), { bigint: true })),
      );
      return { ...tree, same, sly };
    };
    const first = await read(look);
    const since = () => first.at;
    expect(first.ignoresCtime).toBe(false);
    sh(source, `sleep 0.02; echo 2 >sly; ${AGE} sly`);
    const cancel = new AbortController();
    const cancelled = ({ signal }: StillTree) => {
      cancel.abort(new Error('cancelled'));
      signal.throwIfAborted();
    };
    await expect(read(cancelled, { since, signal: cancel.signal })).rejects.toThrow('cancelled');
    expect(existsSync(dir)).toBe(false);
    await read(look);
    const second = await read(look, { since });
    expect(second).toMatchObject({ ignoresCtime: true, same: first.same });
    expect(second.sly).not.toBe(first.sly);
  },
);

test('goes on from the list of an earlier version, so that an upgrade reads nothing again', async () => {
  const { path, source, read } = await volumeWith(`echo 1 >photo; ${AGE} photo`);
  const stats = statSync(join(source, 'photo'), { bigint: true });
  {
    using list = new DatabaseSync(join(path, 'last'));
    list.exec(`CREATE TABLE tree (at); CREATE TABLE files (path, at, seen, ctime, PRIMARY KEY (path, at)) WITHOUT ROWID;
      INSERT INTO tree VALUES (5); INSERT INTO files VALUES ('tree/photo', 5, '${seenOf(stats)}', '${stats.ctimeNs}')`);
  }
  expect(await read((tree) => tree, { since: () => 5 })).toMatchObject({
    ignoresCtime: true,
    inPlace: ['/photo'],
  });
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
    await read(({ folder }) => sh('/', `cp -RL ${folder} ${copy}`));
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
