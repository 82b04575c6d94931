// @module-tag disks
import { execFileSync } from 'node:child_process';
import { hash } from 'node:crypto';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { expect, onTestFinished, test } from 'vitest';
import { writeXattrs } from '../../../agent/data/lib/volume-files/xattrs.ts';
import { Hosts, signal, treeOf, VOLUME } from './hosts.ts';

/** Gives each host a disk of its own, of this type and with these flags of `mkfs`. */
async function start(a: string, b: string) {
  const dir = fs.mkdtempSync(join(tmpdir(), 'kith-mirror-'));
  const sh = (script: string) => execFileSync('bash', ['-ec', script], { cwd: dir });
  const hosts = await new Hosts(dir).restart('a', 'b');
  onTestFinished(async () => {
    sh('umount -l a b || true');
    await hosts.close();
  });
  for (const [host, flags] of Object.entries({ a, b }))
    sh(
      `mkdir -p ${host}; truncate -s 500M ${host}.img; mkfs.${flags} -q ${host}.img; mount -o loop,noatime ${host}.img ${host}`,
    );
  const [folder, feed] = [hosts.folder('a'), hosts.feed()];
  return { hosts, folder, sh, round: () => feed.round({ signal }) };
}

/** The kernel would otherwise write to a new disk by itself. */
const SETTLED = 'ext4 -b 4096 -E lazy_itable_init=0,lazy_journal_init=0';

/** What reaches the disk of `folder` during `work`, by the kernel's counts. */
async function costOf(folder: string, work: () => Promise<unknown>) {
  const read = () => {
    execFileSync('sync', ['-f', folder]);
    const device = execFileSync('mountpoint', ['-d', folder], { encoding: 'utf8' }).trim();
    return fs.readFileSync(`/sys/dev/block/${device}/stat`, 'utf8').trim().split(/\s+/).map(Number);
  };
  const before = read();
  await work();
  const after = read();
  return { bytes: (after[6]! - before[6]!) * 512, flushes: after[15]! - before[15]! };
}

test('a first copy writes each byte once', async () => {
  const { hosts, folder, round } = await start('ext4', SETTLED);
  const [count, outputLength] = [20, 2_000_001];
  for (let name = 0; name < count; name += 1)
    fs.writeFileSync(
      join(folder, `${name}`),
      hash('shake128', `${name}`, { outputEncoding: 'buffer', outputLength }),
    );
  const { bytes } = await costOf(join(hosts.dir, 'b'), round);
  expect(bytes / (count * outputLength)).toBeLessThan(1.1);
  expect(await hosts.mirrored()).toEqual(treeOf(folder));
});

test('small rounds cost few writes and flushes, and survive a power cut', async () => {
  const { hosts, folder, sh, round } = await start('ext4', SETTLED);
  using database = new DatabaseSync(join(folder, 'db'));
  database.exec('PRAGMA synchronous=OFF; CREATE TABLE t (v)');
  const commit = async (count: number) => {
    for (let done = 0; done < count; done += 1) {
      database.exec('INSERT INTO t VALUES (1)');
      await round();
    }
  };
  await commit(2);
  const ROUNDS = 30;
  const { bytes, flushes } = await costOf(join(hosts.dir, 'b'), async () => {
    await commit(ROUNDS);
    await hosts.mirrored();
  });
  // That includes applying them. The agent also stores a count after each round.
  expect(bytes / ROUNDS).toBeLessThan(60_000);
  expect(flushes / ROUNDS).toBeLessThan(4);

  await commit(3);
  // The image has only what the kernel has written to the disk.
  sh('cp --sparse=always b.img cut.img');
  await hosts.b[Symbol.asyncDispose]();
  sh('umount -l b; mount -o loop cut.img b');
  await hosts.restart('b');
  expect(await hosts.mirrored()).toEqual(treeOf(folder));
});

test('an idle copy applies its journal when its disk is filling, and so can take over on a full one', async () => {
  const { hosts, folder, sh, round } = await start('ext4', 'ext4 -m 0');
  await round();
  sh('yes | head -c 1000000 > a/data/f');
  await round();
  sh('fallocate -l 300M b/other');
  await round();
  sh('cat /dev/zero > b/rest 2> /dev/null || sync -f b');
  await hosts.b.take(VOLUME, join(hosts.dir, 'b/taken'));
  expect(treeOf(join(hosts.dir, 'b/taken'))).toEqual(treeOf(folder));
});

test('copies any name where listings have no file types, as on NFS', async () => {
  const { hosts, folder, sh, round } = await start('ext4 -O ^filetype', 'ext4');
  sh('echo 1 > a/data/café');
  await round();
  expect(await hosts.mirrored()).toEqual(treeOf(folder));
});

test('skips an attribute that is too large for the holder', async () => {
  const { hosts, folder, round } = await start('ext4 -b 4096', 'ext4 -b 1024');
  const fd = fs.openSync(join(folder, 'file'), 'w');
  const plain = treeOf(folder);
  writeXattrs(fd, [['user.fork', btoa('x'.repeat(3000))]]);
  fs.closeSync(fd);
  await round();
  expect(await hosts.mirrored()).toEqual(plain);
});

test('recovers once a file that the holder cannot store is gone', async () => {
  const { hosts, folder, sh, round } = await start('ext4 -b 4096', 'ext4 -b 1024');
  await round();
  sh('truncate -s 8T a/data/huge');
  await expect(round()).rejects.toThrow('too large');
  sh('rm a/data/huge');
  await round();
  expect(await hosts.mirrored()).toEqual(treeOf(folder));
});
