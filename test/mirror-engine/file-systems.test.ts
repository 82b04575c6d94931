// @module-tag disks
import { execFileSync } from 'node:child_process';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { writeXattrs } from '../../agent/lib/volume-files/xattrs.ts';
import { Hosts, signal, treeOf } from './hosts.ts';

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
      `mkdir -p ${host}; truncate -s 500M ${host}.img; mkfs.${flags} -q ${host}.img; mount -o loop ${host}.img ${host}`,
    );
  const [folder, feed] = [hosts.folder('a'), hosts.feed()];
  return { hosts, folder, sh, round: () => feed.round({ signal }) };
}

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
