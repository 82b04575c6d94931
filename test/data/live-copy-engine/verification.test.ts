// @module-tag disks
import { execFileSync } from 'node:child_process';
import { hash } from 'node:crypto';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import { systemCall } from '../../../agent/lib/files/system-calls.ts';
import { damagedTakeovers, unclearFiles } from '../../../agent/data/live-copies/unclear-files.ts';
import { Hosts, signal, treeOf, VOLUME } from './hosts.ts';

const COPY = 'b/.mirrors/held/data/files';
const CAT = 'z/deep/cat';
const FIBMAP = 1;
const PHOTO = hash('shake128', 'cat', { outputEncoding: 'buffer', outputLength: 300_001 });

/** A volume and its copy on a disk that can rot. The first 30 names keep the others out of a round's own probe. */
async function start(more = '') {
  const top = fs.mkdtempSync(join(tmpdir(), 'kith-verify-'));
  const dir = join(top, 'disk');
  const sh = (script: string, cwd = dir) =>
    execFileSync('bash', ['-ec', script], { cwd, encoding: 'utf8', stdio: 'pipe' });
  sh('mkdir disk; truncate -s 400M image; mkfs.ext4 -qb 4096 image; mount -o loop image disk', top);
  const hosts = await new Hosts(dir).restart('a', 'b');
  const stop = () => Promise.all([hosts.a, hosts.b].map(async (engine) => engine[Symbol.asyncDispose]()));
  onTestFinished(async () => {
    await stop();
    sh(`umount -l disk; rm -r ${top}`, top);
  });
  const folder = hosts.folder('a');
  sh('seq 30 | xargs touch; mkdir -p z/deep; echo dear > z/deep/letter', folder);
  fs.writeFileSync(join(folder, CAT), PHOTO);
  sh(more, folder);
  // The stamp of a younger file proves nothing after a restart.
  await sleep(1100);
  let [feed, writer] = [hosts.feed(), hosts.a];
  const round = () => feed.round({ signal });
  await round();
  const verifier = () => writer.verifierOf('m')!;
  const amidRounds = async (work: Promise<void>) => {
    while (await Promise.race([work.then(() => false), sleep(50, true)])) await round();
  };
  return {
    hosts,
    folder,
    sh,
    round,
    verifier,
    amidRounds,
    stop,
    good: treeOf(folder),
    isWhole: (path: string) => fs.readFileSync(join(dir, path)).equals(PHOTO),
    restart: async (from: 'a' | 'b' = 'a') => {
      await hosts.restart('a', 'b');
      [feed, writer] = [hosts.feed(from), hosts[from]];
      await round();
    },
    verify: async () => {
      const verifiedAt = await verifier().start();
      await amidRounds(verifier().step());
      const fact = verifier().fact;
      expect(fact).toMatchObject({ verifiedAt, isRunning: false, problem: null });
      const [mended, damaged] = [fact.mended, fact.damaged].map((files) =>
        files.map(({ host, path }) => `${host}:${path}`).sort(),
      );
      return { mended, damaged };
    },
    /** Goes on with a changed image, because another mount namespace may still have the first one mounted. */
    debugfs: async (...commands: string[]) => {
      await stop();
      sh('mount -o remount,ro disk; cp image broken; umount -l disk', top);
      sh(`debugfs -wf - broken <<< '${commands.join('\n')}'; mount -o loop broken disk`, top);
    },
    /** Flips a bit below the file system. */
    rot: (path: string, offset: number, staysCached = false) => {
      const [file, image] = [fs.openSync(join(dir, path), 'r'), fs.openSync(join(top, 'image'), 'r+')];
      const [block, byte] = [Int32Array.of(offset / 4096), Buffer.alloc(1)];
      fs.fsyncSync(file);
      fs.readSync(file, byte, 0, 1, offset);
      systemCall('ioctl', file, FIBMAP, block);
      fs.writeSync(image, Buffer.of(byte[0]! ^ 1), 0, 1, block[0]! * 4096 + (offset % 4096));
      for (const fd of [file, image]) fs.closeSync(fd);
      if (!staysCached) sh(`dd if=${path} iflag=nocache count=0`);
    },
  };
}

test('mends each side from the other, also if the cache hides the damage', async () => {
  const { hosts, folder, good, rot, verify, round, sh } = await start('chmod 444 z/deep/cat');
  for (const offset of [5, 300_000]) rot(`a/data/${CAT}`, offset);
  rot('a/data/z/deep/letter', 1);
  rot(`${COPY}/${CAT}`, 200_000, true);
  expect(await verify()).toEqual({ mended: [`a:${CAT}`, 'a:z/deep/letter', `b:${CAT}`], damaged: [] });
  expect((await round()).sentBytes).toBe(0);
  expect([treeOf(folder), await hosts.mirrored()]).toEqual([good, good]);
  expect(sh('cat a/.trash/*/*letter@0')).toBe('ddar\n');
});

test('mends names, sizes and edits in the copy, without spreading the rot of the volume', async () => {
  const { hosts, good, rot, sh, verifier, amidRounds, verify } = await start(
    'cd z; mkdir gone; for f in gone/f short edited one; do echo text > $f; done; ln one two; ln -s one link',
  );
  rot(`a/data/${CAT}`, 5);
  sh(`cd ${COPY}/z; rm -r gone two; truncate -s 2 short; echo next > edited; touch extra; ln -sf x link`);
  await amidRounds(verifier().verifyCopy({ scope: 'names', withinMs: Infinity }));
  expect(await hosts.mirrored()).toEqual(good);
  expect((await verify()).mended).toContain(`a:${CAT}`);
  expect(sh('ls -A b')).not.toContain('.unclear');
});

test('rot does not spread at a rename, a change of mode or a restart', async () => {
  const { rot, sh, round, restart, isWhole, verify } = await start();
  rot(`a/data/${CAT}`, 5);
  sh(`mv a/data/${CAT} a/data/moved; chmod 600 a/data/moved; sleep 0.05`);
  await round();
  await restart();
  expect(isWhole(`${COPY}/moved`)).toBe(true);
  expect(await verify()).toEqual({ mended: ['a:moved'], damaged: [] });
});

test('leaves a file alone that is damaged on both sides, unless its whole blocks add up', async () => {
  const { hosts, folder, rot, sh, verify, round } = await start('head -c 8192 z/deep/cat > db');
  for (const name of [CAT, 'db']) {
    rot(`a/data/${name}`, 5);
    rot(`${COPY}/${name}`, 5000);
  }
  const both = async () => [treeOf(folder), await hosts.mirrored()].map((tree) => tree[`./${CAT}`]);
  const before = await both();
  expect(await verify()).toEqual({ mended: ['a:db', 'b:db'], damaged: [`a:${CAT}`, `b:${CAT}`] });
  expect(await both()).toEqual(before);
  sh(`rm a/data/${CAT}`);
  await round();
  expect((await verify()).damaged).toEqual([]);
});

test('a repair never overwrites a write, even one that hides its time; the copy saves its version', async () => {
  const { hosts, rot, sh, verify, round, isWhole } = await start();
  rot(`a/data/${CAT}`, 5);
  hosts.onFreeze = () => {
    hosts.onFreeze = () => undefined;
    sh(`printf new | dd of=a/data/${CAT} conv=notrunc; touch -r ${COPY}/${CAT} a/data/${CAT}`);
  };
  await verify();
  await round();
  await hosts.mirrored();
  expect(sh(`head -qc 3 a/data/${CAT} ${COPY}/${CAT}`)).toBe('newnew');
  expect(isWhole(sh(`ls b/.unclear/data/*/${CAT}`).trim())).toBe(true);
});

test('the copy saves files that the file system has lost or cut short, but not deleted ones', async () => {
  const { hosts, sh, debugfs, restart, isWhole } = await start('echo old > deleted; touch z/deep/cat-wal');
  sh('rm a/data/deleted');
  await debugfs('unlink a/data/z/deep/letter', `sif a/data/${CAT} size 4096`);
  await restart();
  expect(sh('cd b/.unclear/data/*; find * -type f | sort')).toBe(`${CAT}\n${CAT}-wal\nz/deep/letter\n`);
  expect(isWhole(sh(`ls b/.unclear/data/*/${CAT}`).trim())).toBe(true);
  const apps = new Map([['id', { name: 'notes', volumes: new Map([[VOLUME, { name: 'data' }]]) }]]) as never;
  expect(await unclearFiles(join(hosts.dir, 'b'), 'b', { apps })).toMatchObject([
    { id: 'volume_change_unclear', hint: expect.stringContaining('kith backups -a notes') },
  ]);
});

test('the copy saves the files of a volume that lost most of them while its host was off', async () => {
  const { sh, stop, restart, round, isWhole } = await start();
  await stop();
  sh('find a/data -type f ! -name letter -delete');
  await restart();
  sh('rm a/data/z/deep/letter');
  await round();
  expect(sh('find b/.unclear -type f | wc -l')).toBe('31\n');
  expect(isWhole(sh(`ls b/.unclear/data/*/${CAT}`).trim())).toBe(true);
});

test("mends a promoted copy from the former writer's files", async () => {
  const { hosts, folder, good, rot, restart, verify } = await start();
  rot(`${COPY}/${CAT}`, 5);
  await hosts.b.take(VOLUME, hosts.folder('b'));
  await hosts.a.adopt({ volume: VOLUME, source: 'a', copy: 'm' }, folder);
  await restart('b');
  expect(await verify()).toEqual({ mended: [`b:${CAT}`], damaged: [] });
  expect([treeOf(hosts.folder('b')), await hosts.mirrored('a')]).toEqual([good, good]);
});

/** More than a volume that is always read whole. */
const LARGE = 'yes | head -c 40000001 > big';

test('a handover keeps the verification, and changes no inode or ctime', async () => {
  const { hosts, folder, sh, restart, verify, verifier } = await start();
  await verify();
  const { verifiedAt } = verifier().fact;
  const stamps = (path: string) => sh(`cd ${path}; find . -mindepth 1 -printf '%p %i %C@\\n' | sort`);
  const before = [stamps(folder), stamps(COPY)];
  await hosts.b.take(VOLUME, hosts.folder('b'));
  await hosts.a.adopt({ volume: VOLUME, source: 'a', copy: 'm' }, folder);
  await restart('b');
  await verifier().step();
  expect(verifier().fact).toMatchObject({ verifiedAt, isRunning: false, hasMoved: true });
  await hosts.a.holdStill(VOLUME, async () => undefined, { since: null, at: 1, signal });
  expect([stamps('a/.mirrors/held/data/files'), stamps('b/data')]).toEqual(before);
  await verify();
  expect(verifier().fact.hasMoved).toBeUndefined();
});

test('a new copy after a handover gets a slow first walk', async () => {
  const { hosts, restart, verify, verifier } = await start(LARGE);
  await verify();
  await hosts.b.take(VOLUME, hosts.folder('b'));
  await restart('b');
  await verifier().step();
  expect(verifier().fact).toMatchObject({ verifiedAt: null, isRunning: true });
});

test('a former writer that returns after a third host stood in for it costs no reading', async () => {
  const { hosts, folder, verify, stop } = await start(LARGE);
  await verify();
  await hosts.b.take(VOLUME, hosts.folder('b'));
  await hosts.a.adopt({ volume: VOLUME, source: 'a', copy: 'm' }, folder);
  await stop();
  await hosts.restart('a', 'b', 'c');
  await using _ = hosts.c;
  await hosts.b
    .feed('c' as never, [{ volume: VOLUME, source: 'b', copy: 'n', folder: hosts.folder('b') }])
    .round({ signal });
  const readBytes = () => Number(/rchar: (\d+)/.exec(fs.readFileSync('/proc/self/io', 'utf8'))![1]);
  const before = readBytes();
  await hosts.feed('b').round({ signal });
  expect(readBytes() - before).toBeLessThan(10_000_000);
  expect(await hosts.mirrored('a')).toEqual(treeOf(hosts.folder('b')));
});

test('before a swap, a large copy is read only where it has changed since its verification', async () => {
  const { rot, sh, round, verify, verifier, amidRounds, isWhole } = await start(LARGE);
  await sleep(50);
  await verify();
  sh(`cp a/data/${CAT} a/data/new`);
  await round();
  await amidRounds(verifier().verifyCopy({ scope: 'names', withinMs: Infinity }));
  for (const name of [CAT, 'new']) rot(`${COPY}/${name}`, 5);
  await amidRounds(verifier().verifyCopy({ scope: 'unverified', withinMs: Infinity }));
  expect([isWhole(`${COPY}/new`), isWhole(`${COPY}/${CAT}`)]).toEqual([true, false]);
  expect((await verify()).mended).toContain(`b:${CAT}`);
});

test('a first backup does not repeat a verification that has just ended', async () => {
  const { hosts, rot, sh, round, verify } = await start();
  await sleep(50);
  await verify();
  const backUp = () => hosts.b.holdStill(VOLUME, async () => 'done', { since: null, at: Date.now(), signal });
  rot(`${COPY}/${CAT}`, 5);
  await backUp();
  sh(`cp a/data/${CAT} a/data/new`);
  await round();
  await hosts.mirrored();
  rot(`${COPY}/new`, 5);
  await expect(backUp()).rejects.toThrow('"new"');
});

test('a backup skips the files of a parent that did not read the copy', async () => {
  const { hosts, rot, sh, round } = await start();
  const backUp = (since: number) =>
    hosts.b.holdStill(VOLUME, async () => 'done', { since, at: Date.now(), signal });
  rot(`${COPY}/${CAT}`, 5);
  await sleep(50);
  await backUp(Date.now());
  sh('mv a/data/z a/data/y');
  await round();
  await expect(backUp(Date.now())).rejects.toThrow('y/deep/cat');
});

test('a backup verifies the files that it reads, and no others', async () => {
  const { hosts, rot, sh, round, verifier } = await start();
  const backUp = (since: number | null, at: number) =>
    hosts.b.holdStill(VOLUME, async () => 'done', { since, at, signal });
  await backUp(null, 1);
  rot(`${COPY}/${CAT}`, 5);
  await backUp(1, 2);
  sh('mv a/data/z a/data/y');
  await round();
  await expect(backUp(2, 3)).rejects.toThrow('y/deep/cat');
  expect(hosts.b.held()).toMatchObject([{ isDamaged: true }]);
  await verifier().mendCopy();
  await backUp(2, 3);
  rot(`${COPY}/y/deep/cat`, 5);
  await expect(backUp(null, 4)).rejects.toThrow('y/deep/cat');
  await hosts.restart('b');
  expect(hosts.b.held()).toMatchObject([{ isDamaged: true }]);
  await hosts.b.take(VOLUME, hosts.folder('b'));
  expect(sh('cat b/.damaged/data')).toBe('y/deep/cat\n');
  expect(await damagedTakeovers(join(hosts.dir, 'b'), 'b', { apps: new Map() })).toHaveLength(1);
});

test('a background walk takes small steps, skips holes, continues after a restart, and then rests', async () => {
  const { verifier, restart, sh, round } = await start('yes | head -c 9000001 > big');
  sh('truncate -s 1T a/data/sparse');
  await round();
  await verifier().step();
  expect(verifier().fact).toMatchObject({ isRunning: true, verifiedAt: null });
  const restartedAt = Date.now();
  await restart();
  while (verifier().hasWork) await verifier().step();
  expect(verifier().fact.verifiedAt).toBeLessThanOrEqual(restartedAt);
});

test('opens indexes of format 11, and mends wrong sums without touching the files', async () => {
  const { hosts, folder, good, stop, restart, verify } = await start();
  await stop();
  for (const [chunk, path] of ['b/.mirrors/held/data/index', 'a/.mirrors/sources/data.a.b'].entries()) {
    using index = new DatabaseSync(join(hosts.dir, path, 'index.db'));
    index.exec(`DROP TABLE damage; DROP TABLE backups; DELETE FROM chunks WHERE chunk = ${chunk + 1}`);
  }
  await restart();
  expect(await verify()).toEqual({ mended: [`a:${CAT}`, `b:${CAT}`], damaged: [] });
  expect([treeOf(folder), await hosts.mirrored()]).toEqual([good, good]);
});

test('a copy on a new host does not give rot fresh sums', async () => {
  const { rot, sh, stop, restart, verify } = await start();
  await stop();
  sh('rm -r b/.mirrors; mv a/.mirrors/sources/data.a.{b,c}');
  rot(`a/data/${CAT}`, 5);
  await restart();
  expect(await verify()).toEqual({ mended: [], damaged: [`a:${CAT}`, `b:${CAT}`] });
});

test('reports a file that a round has missed in the copy and sent again', async () => {
  const { sh, round, verify } = await start();
  sh(`rm ${COPY}/1`);
  await round().catch(round);
  expect(await verify()).toEqual({ mended: ['b:1'], damaged: [] });
});

test('mends a block that the disk cannot read', async () => {
  const { hosts, sh, debugfs, restart, verify, isWhole } = await start();
  await debugfs('setb 102399', `bmap a/data/${CAT} 1 102399`);
  const resize = (size: string) => sh(`truncate -s ${size} ../broken; losetup -c "$(findmnt -no SOURCE .)"`);
  // The block lies beyond the disk's end until the repair, like a bad sector that a write replaces.
  resize('399M');
  expect(() => isWhole(`a/data/${CAT}`)).toThrow('EIO');
  await restart();
  hosts.onFreeze = () => resize('400M');
  expect(await verify()).toEqual({ mended: [`a:${CAT}`], damaged: [] });
  expect(isWhole(`a/data/${CAT}`)).toBe(true);
});
