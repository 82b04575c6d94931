// @module-tag restic
import { execFileSync } from 'node:child_process';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { pino } from 'pino';
import { expect, onTestFinished, test } from 'vitest';
import { addDeletedFiles } from '../../../agent/data/backups/cluster/deleted-files.ts';
import { pathOf } from '../../../agent/data/backups/copies/unpack-copy.ts';
import { makeSnapshot } from '../../../agent/data/backups/restic/make-snapshot.ts';
import { restoreSnapshot } from '../../../agent/data/backups/restic/restore-snapshot.ts';
import { packedFolder, unpackArchive } from '../../../agent/data/lib/volume-tar.ts';
import { restoreFolder } from '../../../agent/data/backups/host-folders/restore-folder.ts';
import type { BackupParts } from '../../../agent/data/backups/parts.ts';
import { withRestic } from '../../../agent/data/backups/restic/restic.ts';
import { ResticWorkspace } from '../../../agent/data/backups/restic/workspace.ts';
import { deviceOf } from '../../../agent/lib/files/device-of.ts';
import type { PeerId } from '../../../src/ids.ts';
import { tempDir } from '../../helpers/temp-dir.ts';

const emptyView = { folders: new Map(), apps: new Map(), backups: { runs: [], schedules: new Map() } };
const MIB = 1024 ** 2;
const target = { type: 'peer', peer: 'self' as PeerId } as const;
const sh = (cwd: string, script: string) =>
  execFileSync('bash', ['-ec', script], { cwd, encoding: 'latin1' });
const describeTree = (root: string) =>
  sh(root, String.raw`find . -mindepth 1 -printf '%p %y %m %T@ %n %l\0'; find . -type f -exec md5sum -z {} +`)
    .split('\0')
    .sort();

const ODD_FILES = String.raw`
  mkdir -p $'M\374ller' $'M\366ller' 'a [1]*' films series empty
  for name in $'\350' $'\351' $'line\n' $'soft\342\200\250break' 'back\slash' '?' '**' '"%b' ' -x' '😀' $(printf 'n%.0s' {1..255}); do
    for folder in . $'M\374ller' $'M\366ller' 'a [1]*'; do echo "$folder $name" >"$folder/$name"; done
  done
  yes film | head -c 2M >films/1.mkv; ln films/1.mkv series/1.mkv; ln films/1.mkv films/again.mkv
  truncate -s 8M same-a same-b; echo end >>vm.img; truncate -s 20M vm.img
  ln -s nowhere link; chmod 640 films/1.mkv; chmod 2750 empty`;

/** Backs up what `script` makes. */
async function saved(script: string) {
  const dir = await tempDir();
  const [tree, { signal }] = [join(dir.path, 'tree'), new AbortController()];
  const mounts: string[] = [];
  onTestFinished(async () => {
    for (const path of mounts) execFileSync('umount', ['-l', path]);
    await dir[Symbol.asyncDispose]();
  });
  const places = { root: tree, scratch: dir.path };
  fs.mkdirSync(tree);
  sh(tree, script);
  const scratch = () => {
    const path = fs.mkdtempSync(join(places.scratch, 'scratch-'));
    return { path, [Symbol.dispose]: () => fs.rmSync(path, { recursive: true }) };
  };
  const parts = {
    dir,
    name: 'ash',
    closing: signal,
    localPeer: { self: target.peer, peers: () => [], view: () => emptyView },
    resticWorkspace: new ResticWorkspace(dir.path),
    log: pino({ enabled: false }),
    volumes: { restores: { scratch } },
    hostFolders: {
      sight: () => ({ state: 'ready', place: { realPath: places.root }, device: deviceOf(places.root) }),
    },
  } as unknown as BackupParts;
  await withRestic(parts, { target, name: 'r', passphrase: null }, signal, async (restic) => {
    await restic.run(['init']);
    await restic.run(['backup', './tree'], { cwd: dir.path });
  });
  const [sha256 = ''] = fs.readdirSync(join(dir.path, 'backups/r/snapshots'));
  const file = { name: 'r', sha256, bytes: 0, passphrase: null, restic: { folder: 'tree' } };
  const backup = {
    schedule: { target, subject: { type: 'volume' } },
    run: { id: 'r' },
    file,
    snapshot: {},
  } as never;
  return {
    tree,
    parts,
    backup,
    scratch,
    restore: (path: string | null = null, overwrites = false) =>
      restoreFolder(parts, backup, { name: 'lib', snapshot: sha256, path, overwrites }, () => undefined),
    /** Moves the host folder or the data disk to what `mount` mounts at "disk". */
    moveTo: (place: keyof typeof places, mount: string) => {
      const above = join(dir.path, place);
      fs.mkdirSync(join(above, 'disk'), { recursive: true });
      sh(above, mount);
      mounts.push((places[place] = join(above, 'disk')));
      return places[place];
    },
  };
}

test('odd names, hard links, holes, modes and times return as they were', { timeout: 120_000 }, async () => {
  const { tree, restore } = await saved(ODD_FILES);
  const before = describeTree(tree);
  sh(tree, 'find . -mindepth 1 -delete');
  expect(await restore()).toMatchObject({ added: 51, skipped: [], failed: 0 });
  expect(describeTree(tree)).toEqual(before);
  expect(fs.statSync(join(tree, 'vm.img')).blocks * 512).toBeLessThan(MIB);

  sh(tree, String.raw`rm -r $'M\374ller' $'\351' '**' $'line\n'`);
  expect(await restore()).toMatchObject({ added: 14 });
  fs.rmSync(join(tree, 'series'), { recursive: true });
  expect(await restore('series')).toMatchObject({ added: 1, bytes: 0 });
  expect(describeTree(tree)).toEqual(before);
});

test('a name is not linked to a file that has changed since', { timeout: 120_000 }, async () => {
  const { tree, restore } = await saved('echo saved >a; ln a b');
  sh(tree, 'rm b; echo later >a');
  await restore();
  expect(sh(tree, 'cat a b')).toBe('later\nsaved\n');
});

test(
  'small disks take sparse and linked files, and a large file costs only itself',
  { tags: ['root'], timeout: 120_000 },
  async () => {
    const { restore, moveTo } = await saved(String.raw`
    yes | head -c 40M >big; yes a | head -c 17M >$'caf\351'; ln $'caf\351' twin
    truncate -s 60M $'vm\351\\.img'; echo end >>$'vm\351\\.img'; echo tax >z.pdf`);
    moveTo('scratch', 'mount -t tmpfs -o size=150M none disk');
    const root = moveTo('root', 'mount -t tmpfs -o size=20M none disk');
    expect(await restore()).toMatchObject({
      added: 4,
      failed: 1,
      skipped: [{ path: 'big', reason: 'no_room' }],
    });
    expect(sh(root, 'stat -c "%s %h" twin vm*; tail -c 4 vm*')).toBe(
      `${17 * MIB} 2\n${60 * MIB + 4} 1\nend\n`,
    );
  },
);

test('an entry that exFAT refuses costs only itself', { tags: ['exfat'], timeout: 120_000 }, async () => {
  const { restore, moveTo } = await saved(String.raw`
    mkdir 'c:' Dir dir; for name in A.jpg a.jpg 'b: 2.mkv' c:/1 Dir/1 dir/2 z; do echo "$name" >"$name"; done
    ln 'b: 2.mkv' film; ln z z2; ln -s z link`);
  const root = moveTo(
    'root',
    'truncate -s 20M img; mkfs.exfat img; loop=$(losetup -f --show img); trap "losetup -d $loop" EXIT; mount.exfat-fuse $loop disk >/dev/null 2>&1',
  );
  for (const added of [5, 0]) {
    const done = await restore();
    expect(done).toMatchObject({ added, failed: 5 });
    expect(done.skipped.map(({ path, reason }) => `${path} ${reason}`).sort()).toEqual([
      'a.jpg name_taken',
      'b: 2.mkv bad_name',
      'c: bad_name',
      'dir name_taken',
      'link no_links',
    ]);
    expect(sh(root, 'LC_ALL=C ls -A; cat A.jpg film z2').split('\n').join()).toBe(
      'A.jpg,Dir,film,z,z2,A.jpg,b: 2.mkv,z,',
    );
  }
});

test('a volume returns as it was from an archive and from restic', { timeout: 120_000 }, async () => {
  const { tree, parts, backup, scratch } = await saved(`${ODD_FILES}; chmod 444 vm.img`);
  const [packed, whole, continued] = [scratch().path, scratch().path, scratch().path];
  await unpackArchive(packedFolder(tree), packed, () => undefined);
  await restoreSnapshot(parts, backup, { into: whole, path: null });
  await restoreSnapshot(parts, backup, { into: continued, path: null, work: scratch().path });
  for (const root of [packed, whole, continued]) {
    expect(describeTree(root)).toEqual(describeTree(tree));
    expect(fs.statSync(join(root, 'vm.img')).blocks * 512).toBeLessThan(MIB);
  }
});

test(
  'a volume returns although a sparse file is larger than the disk',
  { tags: ['root'], timeout: 120_000 },
  async () => {
    const { tree, parts, backup, scratch, moveTo } = await saved(
      'mkdir -m 750 vms; echo boot >vms/a.img; truncate -s 200M vms/a.img; chmod 640 vms/a.img; ln vms/a.img b.img; echo tax >z',
    );
    moveTo('scratch', 'mount -t tmpfs -o size=150M none disk');
    const into = scratch().path;
    await restoreSnapshot(parts, backup, { into, path: null, work: scratch().path });
    expect(describeTree(into)).toEqual(describeTree(tree));
  },
);

test('--overwrite keeps the hard links of a file that is as saved', { timeout: 120_000 }, async () => {
  const { tree, restore } = await saved(
    'mkdir a b; echo film | tee a/{same,rotten}; ln a/* b; ln a/same a/too',
  );
  sh(tree, 'touch -r a/rotten b/time; echo FILM >a/rotten; touch -r b/time a/rotten');
  expect(await restore('a', true)).toMatchObject({ failed: 0 });
  expect(sh(tree, 'ls -A a; stat -c %h a/same a/rotten; cat a/rotten b/rotten')).toBe(
    'rotten\nsame\ntoo\n3\n1\nfilm\nFILM\n',
  );
});

test('a torn copy replaces no database, and fills a gap with a warning', { timeout: 120_000 }, async () => {
  const { tree, backup, restore } = await saved('mkdir app; truncate -s 512 app/{here,gone}.db');
  const unsettled = { count: 2, paths: ['app/here.db', 'app/gone.db'] };
  Object.assign(backup, { snapshot: { mounts: [], restic: { unsettled } } });
  sh(tree, 'rm app/gone.db; echo healthy >app/here.db');
  const { warnings, ...result } = await restore('app', true);
  expect(result).toMatchObject({ added: 1, failed: 1, skipped: [{ path: 'app/here.db', reason: 'torn' }] });
  expect(warnings.join()).toContain('"app/gone.db" changed while this backup read it');
  expect(sh(tree, 'cat app/here.db')).toBe('healthy\n');
});

test('databases and repositories return to a volume only as a whole', { timeout: 120_000 }, async () => {
  const { parts, backup, scratch } = await saved(
    'mkdir -p .git/refs; echo old | tee .git/{HEAD,refs/main} {kept,lost}.db-wal photo; yes | head -c 512 | tee {kept,lost}.db',
  );
  const [live, staged] = [scratch().path, scratch().path];
  sh(live, 'mkdir .git; touch .git/HEAD kept.db');
  await addDeletedFiles(parts, backup, 'volume' as never, live);
  expect(sh(live, 'echo * .git/*')).toBe('kept.db lost.db lost.db-wal photo .git/HEAD\n');
  // Like an encrypted database, this one has no header.
  const fill = pathOf(parts, { kind: 'scheduled', stored: backup } as never, null, 'kept.db');
  expect(await fill(staged, () => undefined)).toContain('kept.db-wal');
  expect(sh(staged, 'echo *')).toBe('kept.db kept.db-wal\n');
});

test(
  'a backup reads a database again that changed meanwhile, and names one that never rests',
  { timeout: 120_000 },
  async () => {
    const { tree, parts } = await saved(
      String.raw`for name in busy calm once; do printf 'SQLite format 3\0' >$name.db; truncate -s 20M $name.db; done`,
    );
    let [seconds, attempts] = [0, 0];
    using _ = setInterval(() => {
      seconds += 1;
      for (const name of attempts === 0 ? ['busy.db', 'once.db'] : ['busy.db'])
        fs.utimesSync(join(tree, name), seconds, seconds);
    }, 1);
    // Only restic's summary has all bytes together with their total.
    const report = (done: number, total: number | null) => void (done === total && (attempts += 1));
    const job = { signal: parts.closing, report } as never;
    const file = await makeSnapshot(parts, { target, name: 'r', passphrase: null }, { live: tree }, job);
    expect(file.restic?.unsettled).toEqual({ count: 1, paths: ['busy.db'] });
  },
);

test.each(['stays open', 'is opened for each write'])(
  'a backup has one moment of a database that makes checkpoints all the time, and %s',
  { timeout: 120_000 },
  async (how) => {
    const { tree, parts, scratch } = await saved('true');
    const path = join(tree, 'busy.db');
    const open = () => {
      const database = new DatabaseSync(path);
      database.exec('PRAGMA journal_mode = wal; PRAGMA synchronous = off; PRAGMA wal_autocheckpoint = 1');
      return database;
    };
    let database = open();
    database.exec('CREATE TABLE notes (body); CREATE INDEX bodies ON notes (body)');
    database.exec('CREATE TABLE photos AS SELECT randomblob(30000000)');
    const writing = setInterval(() => {
      database.exec('INSERT INTO notes VALUES (randomblob(100))');
      if (how === 'stays open') return;
      database.close();
      database = open();
    }, 2);
    const job = { signal: parts.closing, report: () => undefined } as never;
    const making = makeSnapshot(parts, { target, name: 'r', passphrase: null }, { live: tree }, job);
    const file = await making.finally(() => clearInterval(writing));
    expect(file.restic?.unsettled).toBeUndefined();
    await expect.poll(() => database.prepare('PRAGMA wal_checkpoint(TRUNCATE)').get()?.['busy']).toBe(0);
    database.close();

    const into = scratch().path;
    await restoreSnapshot(parts, { schedule: { target }, file }, { into, path: null, work: scratch().path });
    using restored = new DatabaseSync(join(into, 'busy.db'));
    expect(restored.prepare('PRAGMA integrity_check').all()).toEqual([{ integrity_check: 'ok' }]);
  },
);
