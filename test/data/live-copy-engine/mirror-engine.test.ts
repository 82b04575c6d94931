import { execFileSync, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { expect, onTestFinished, test, vi } from 'vitest';
import { writeXattrs } from '../../../agent/data/lib/volume-files/xattrs.ts';
import { PlatformError } from '../../../src/errors.ts';
import { Hosts, signal, treeOf, VOLUME } from './hosts.ts';

const MIB = 1024 ** 2;
const PATIENT = { interval: 2, timeout: 60_000 };
/** user::rwx, user:1234:r--, group::r--, mask::r--, other::--- */
const ACL = Buffer.from(
  '0200000001000700ffffffff02000400d204000004000400ffffffff10000400ffffffff20000000ffffffff',
  'hex',
);

async function start() {
  const hosts = await new Hosts(fs.mkdtempSync(join(tmpdir(), 'kith-mirror-'))).restart('a', 'b');
  onTestFinished(() => hosts.close());
  const folder = hosts.folder('a');
  let feed = hosts.feed();
  return {
    hosts,
    folder,
    at: (name: string) => join(folder, name),
    sh: (script: string) => execFileSync('bash', ['-ec', script], { cwd: folder, encoding: 'utf8' }),
    round: () => feed.round({ signal }),
    moveRound: () => feed.round({ signal, mayUseReserve: true }),
    restart: async () => void (feed = (await hosts.restart('a', 'b')).feed()),
    expectSame: async () => expect(await hosts.mirrored()).toEqual(treeOf(folder)),
  };
}

test('keeps odd names, deep paths, read-only folders, owners and ACLs, but not setuid', async () => {
  const { hosts, folder, at, sh, round, expectSame } = await start();
  sh(`echo 1 > $'\\xff\\n'; ln -s $'../\\xfe' link; mkfifo pipe; mkdir -p acl ro/in; echo 2 > ro/f; touch -d 1960-01-01 old
    chmod -R a-w ro; [ $UID != 0 ] || chown -h 12:34 link ro/f
    for i in {1..40}; do printf -v n %0200d $i; mkdir $n; cd $n; done; echo 3 > deep`);
  const fd = fs.openSync(at('acl'), 'r');
  writeXattrs(
    fd,
    ['access', 'default'].map((kind) => [`system.posix_acl_${kind}`, ACL.toString('base64')]),
  );
  fs.closeSync(fd);
  await round();
  await expectSame();
  sh('chmod -R u+w ro; echo 4 >> ro/f; mv ro/in old acl; chmod -R a-w ro acl; mv 0* moved');
  await round();
  await expectSame();

  sh('truncate -s 50G sparse; echo end >> sparse; chmod 6755 sparse; rm -r moved');
  expect((await round()).sentBytes).toBeLessThan(20_000);
  await hosts.b.take(VOLUME, `${folder}2`);
  const { size, blocks, mode } = fs.statSync(`${folder}2/sparse`);
  expect([size, blocks < 100, mode & 0o7777]).toEqual([50 * 1024 * MIB + 4, true, 0o755]);
  expect(hosts.b.held()).toEqual([]);
});

test('resumes a first copy, and resends nothing after a rename, a restart or a switch', async () => {
  const { hosts, folder, at, sh, round, restart } = await start();
  fs.writeFileSync(at('big'), randomBytes(20 * MIB));
  let bytes = 0;
  hosts.onWrite = ({ length }) => (bytes += length) < 18 * MIB;
  await expect(round()).rejects.toMatchObject({ code: 'unavailable' });
  await expect(hosts.b.take(VOLUME, `${folder}2`)).rejects.toThrow('not complete');
  hosts.onWrite = ({ length }) => (bytes += length) > 0;
  await restart();
  expect((await round()).sentBytes).toBeLessThan(5 * MIB);

  bytes = 0;
  sh('mkdir d; mv big d; echo x | dd of=d/big bs=1 seek=999999 conv=notrunc status=none');
  await round();
  await restart();
  expect(hosts.b.held()).toMatchObject([{ isFed: false, instant: { source: 'a', isMeasured: false } }]);
  sh('mv d e');
  await round();
  await hosts.b.take(VOLUME, hosts.folder('b'));
  expect(treeOf(hosts.folder('b'))).toEqual(treeOf(folder));
  await hosts.a.adopt({ volume: VOLUME, source: 'a', copy: 'm' }, folder);
  fs.renameSync(join(hosts.folder('b'), 'e'), join(hosts.folder('b'), 'f'));
  await hosts.feed('b').round({ signal, isStopped: true });
  expect(await hosts.mirrored('a')).toEqual(treeOf(hosts.folder('b')));
  expect(bytes).toBeLessThan(15_000);
});

test('a new mirror starts from a kept folder, which stays as it is', async () => {
  const { hosts, at, sh, round, expectSame } = await start();
  const kept = join(hosts.dir, 'b', '.kept', `1-${VOLUME}.old`);
  fs.writeFileSync(at('big'), randomBytes(4 * MIB));
  sh(`echo old > db; echo 1 > lost; mkdir -p ${kept}; cp -a . ${kept}
    rm lost; echo new > db; touch -r ${kept}/db db; echo more >> big`);
  const before = treeOf(kept);
  expect((await round()).sentBytes).toBeLessThan(MIB / 4);
  await expectSame();
  expect(treeOf(kept)).toEqual(before);
});

test('SQLite opens from every instant; when idle, it causes no freeze and no write', async () => {
  const { hosts, at, sh, round } = await start();
  using database = new DatabaseSync(at('db'));
  database.exec(
    'PRAGMA journal_mode=WAL; PRAGMA synchronous=OFF; PRAGMA wal_autocheckpoint=30; CREATE TABLE t (id INTEGER PRIMARY KEY, v UNIQUE)',
  );
  hosts.mapped.add(fs.statSync(at('db-shm'), { bigint: true }).ino);
  let [rows, frozenRows, isFrozen] = [0, 0, false];
  const write = () => {
    // Without a limit, each slow round would leave more files for the next.
    if (isFrozen || rows >= frozenRows + 100) return;
    fs.writeFileSync(at(`${(rows += 1)}`), 'upload');
    database.exec('INSERT INTO t (v) VALUES (randomblob(3000))');
  };
  const timer = setInterval(write, 10);
  onTestFinished(() => clearInterval(timer));
  hosts.onFreeze = () => ([frozenRows, isFrozen] = [rows, true]);
  hosts.onThaw = () => !(isFrozen = false);
  for (let count = 0; count < 5; count += 1) {
    write();
    await round();
    const copy = join(hosts.dir, `copy${count}`);
    await hosts.b.holdStill(VOLUME, async (folder) => fs.cpSync(folder, copy, { recursive: true }));
    expect(fs.readdirSync(copy)).toHaveLength(frozenRows + 3);
    using opened = new DatabaseSync(join(copy, 'db'));
    expect(
      opened.prepare('SELECT (SELECT * FROM pragma_integrity_check) AS state, count(*) AS n FROM t').get(),
    ).toEqual({ state: 'ok', n: frozenRows });
  }
  clearInterval(timer);
  await round();
  await round();
  const traces = () => [hosts.freezes, sh('find ../.. -printf "%p %C@\\n"')];
  // The index notes once of each file that it has come to rest.
  await vi.waitFor(async () => {
    const before = traces();
    const askedAt = Date.now();
    expect(await round()).toMatchObject({ sentBytes: 0, pauseMs: 0 });
    expect(hosts.b.held()[0]?.instant?.ageMs).toBeLessThanOrEqual(Date.now() - askedAt + 2);
    expect(traces()).toEqual(before);
  }, PATIENT);
});

test('copies writes through a mapping, also if it has ended', { tags: ['python'] }, async () => {
  const { hosts, folder, at, sh, round, expectSame } = await start();
  sh('yes | head -c 4096 > small; yes | head -c 1000000 > large');
  const script = `import mmap, os, sys
maps = [mmap.mmap(os.open(name, os.O_RDWR), 0) for name in ('small', 'large')]
for line in sys.stdin:
  for each in maps: each[7] += 1
  print(flush=True)`;
  const app = spawn('python3', ['-c', script], { cwd: folder });
  onTestFinished(() => void app.kill());
  const write = () => {
    app.stdin.write('\n');
    return once(app.stdout, 'data');
  };
  hosts.mapped = new Set(['small', 'large'].map((name) => fs.statSync(at(name), { bigint: true }).ino));
  for (let count = 0; count < 4; count += 1) {
    if (count === 3) hosts.onFreeze = write;
    await write();
    await round();
    await expectSame();
  }
  hosts.onFreeze = () => undefined;
  app.stdin.end('\n');
  await once(app, 'exit');
  hosts.mapped = new Set();
  await round();
  await expectSame();
});

test('copies writes that cause no event, to a file that stays open', { tags: ['python'] }, async () => {
  const { hosts, folder, sh, round, expectSame } = await start();
  sh('yes | head -c 5000 > table');
  const script = `import mmap, os, sys
fd = os.open('table', os.O_RDWR)
for line in sys.stdin:
  with mmap.mmap(fd, 0) as memory: memory[7] += 1
  open('log', 'a').write(line)
  print(flush=True)`;
  const app = spawn('python3', ['-c', script], { cwd: folder });
  onTestFinished(() => void app.kill());
  hosts.pids = [app.pid!];
  const write = () => {
    app.stdin.write('\n');
    return once(app.stdout, 'data');
  };
  hosts.onFreeze = write;
  for (let count = 0; count < 2; count += 1) {
    await write();
    await round();
    await expectSame();
  }
});

test('gives a dyno more time to pause, but not for ever', async () => {
  const { hosts, sh, round, expectSame } = await start();
  let neededMs = 5_000;
  hosts.onFreeze = (limitMs) => {
    if (limitMs < neededMs) throw new PlatformError('timeout', 'A dyno did not pause in time');
  };
  await round();
  await expectSame();
  neededMs = Infinity;
  sh('echo 1 > f');
  await expect(round()).rejects.toThrow('did not pause');
});

test('survives a freeze that ended early, a flood of events and a large frozen change', async () => {
  const { hosts, at, round, expectSame } = await start();
  hosts.onThaw = () => {
    hosts.onThaw = () => true;
    for (const name of ['0', '1']) fs.writeFileSync(at(name), 'written too soon');
    return false;
  };
  await round();
  await expectSame();
  for (let count = 0; count < 20_000; count += 1) fs.chmodSync(at(`${count % 2}`), 0o600);
  fs.writeFileSync(at('unreported'), 'x');
  hosts.onFreeze = () => {
    hosts.onFreeze = () => undefined;
    fs.writeFileSync(at('big'), randomBytes(26 * MIB + 1));
  };
  await round();
  await expectSame();
});

test('a first copy takes a frozen change that does not fit into memory', async () => {
  const { hosts, at, round, expectSame } = await start();
  hosts.onFreeze = () => {
    hosts.onFreeze = () => undefined;
    fs.writeFileSync(at('big'), randomBytes(21 * MIB));
  };
  await round();
  await expectSame();
});

test('stores rounds while the mirror is read; take ends the reading and refused rounds change nothing', async () => {
  const { hosts, folder, sh, round } = await start();
  await round();
  let stored = treeOf(folder);
  const reading = hosts.b.holdStill(VOLUME, async (still) => {
    sh('echo 1 > new');
    await round();
    expect(treeOf(still)).toEqual(stored);
    stored = treeOf(folder);
    hosts.isAdmitted = false;
    sh('echo 2 > new');
    await expect(round()).rejects.toThrow('does not expect');
    await hosts.b.take(VOLUME, `${folder}2`);
  });
  await expect(reading).rejects.toThrow('taken away');
  expect(treeOf(`${folder}2`)).toEqual(stored);
});

test.for(['', 'held/data', 'held/data/files/*', 'held/data/files/in/f'])(
  'rebuilds an idle mirror after the deletion of .mirrors/%s, and does not promote it',
  async (path) => {
    const { hosts, sh, round, expectSame } = await start();
    sh('mkdir in; echo 1 > in/f');
    await round();
    sh(`rm -r ../../b/.mirrors/${path}`);
    await round().catch(round).catch(round);
    await expectSame();
    sh(`rm -r ../../b/.mirrors/${path}`);
    await expect(hosts.b.take(VOLUME, join(hosts.dir, 'taken'))).rejects.toThrow(/damaged|no live copy/);
    expect(hosts.b.held()[0]?.instant ?? null).toBeNull();
  },
);

test('repairs a mirror that lost a file, and corrupt indexes; then deletes all', async () => {
  const { hosts, sh, round, restart, expectSame } = await start();
  sh('echo 1 > f');
  await round();
  sh('echo 2 >> f; rm ../../b/.mirrors/held/*/files/f');
  await expect(round()).rejects.toThrow('damaged');
  await expect.poll(() => hosts.b.held()[0]?.instant, PATIENT).toBeNull();
  await round();
  await expectSame();
  await restart();
  sh('echo 3 >> f; for f in $(find ../.. -name index.db); do yes | head -c 9000 > $f; done');
  await round().catch(round).catch(round);
  await expectSame();
  await hosts.restart('a');
  await hosts.a.collect(new Set());
  await hosts.b.drop(VOLUME);
  await expect.poll(() => sh('ls -R ../../*/.mirrors 2>&1 || true'), PATIENT).not.toMatch(/data|deleted/);
});

test(
  'a holder without room keeps its instant, and continues once the files fit',
  { tags: ['root'] },
  async () => {
    const { hosts, folder, sh, round, expectSame } = await start();
    sh('echo 1 > f; mkdir ../../b; mount -t tmpfs -o size=170m tmpfs ../../b');
    onTestFinished(() => void sh('umount -l ../../b'));
    await round();
    const stored = treeOf(folder);
    sh('echo 2 > f; yes | head -c 50000001 > big');
    await expect(round()).rejects.toMatchObject({ code: 'disk_full' });
    expect(await hosts.mirrored()).toEqual(stored);
    sh('rm big');
    await round();
    await expectSame();

    sh('fallocate -l 100m ../../b/other; yes | head -c 20000001 > big');
    await expect(round()).rejects.toMatchObject({ code: 'disk_full' });
    sh('rm big');
    await round().catch(round);
    sh('cat /dev/zero 2>&1 >> ../../b/other || true');
    await hosts.b.take(VOLUME, join(hosts.dir, 'b/taken'));
    expect(treeOf(join(hosts.dir, 'b/taken'))).toEqual(treeOf(folder));
  },
);

/** The holder's disk has 600 MiB, and so a reserve of 200. */
async function startOnSmallDisk() {
  const stage = await start();
  const { sh, at } = stage;
  sh('mkdir ../../b; mount -t tmpfs -o size=600m tmpfs ../../b');
  onTestFinished(() => void sh('umount -l ../../b'));
  const freeMiB = () => {
    const { bavail, bsize } = fs.statfsSync(at('../../b'));
    return Math.round((bavail * bsize) / MIB);
  };
  return { ...stage, freeMiB, leave: (mib: number) => sh(`fallocate -l ${freeMiB() - mib}m ../../b/other`) };
}

test('in the reserve, only a move may grow a copy', { tags: ['root'] }, async () => {
  const { hosts, folder, sh, round, moveRound, expectSame, freeMiB, leave } = await startOnSmallDisk();
  sh('yes a | head -c 6M > f; truncate -s 20M sparse');
  await round();
  leave(180);
  sh('yes b | head -c 6M 1<> f');
  await round();
  sh('yes c | head -c 6M > g; rm f; echo 1 > lock');
  await round();
  await expectSame();

  const [stored, before] = [treeOf(folder), freeMiB()];
  sh('yes | head -c 10M 1<> sparse');
  for (let attempt = 0; attempt < 2; attempt += 1)
    await expect(round()).rejects.toThrow('reserve of 200 MiB');
  await expect.poll(() => hosts.b.held(), PATIENT).toMatchObject([{ lacksRoom: true, isFed: false }]);
  expect(freeMiB()).toBeGreaterThanOrEqual(before - 1);
  expect(await hosts.mirrored()).toEqual(stored);

  await moveRound();
  await expectSame();
  sh('yes | head -c 700K > one');
  await round();
  sh('yes | head -c 700K > two');
  await expect(round()).rejects.toThrow('reserve');
  sh('rm two');
  await round();
  await expectSame();
});

test('a first copy stops at the reserve, and resumes when room returns', { tags: ['root'] }, async () => {
  const { hosts, sh, round, expectSame, freeMiB, leave } = await startOnSmallDisk();
  leave(220);
  sh('yes | head -c 30M > big');
  await expect(round()).rejects.toThrow('reserve');
  await expect.poll(() => hosts.b.held(), PATIENT).toMatchObject([{ instant: null, isFed: false }]);
  expect(freeMiB()).toBeGreaterThanOrEqual(200);
  sh('rm ../../b/other');
  await round();
  await expectSame();
  expect(hosts.b.held()[0]?.lacksRoom).toBeUndefined();
});
