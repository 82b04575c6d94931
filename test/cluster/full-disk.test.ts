// @module-tag restic
// @module-tag disks
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { globSync, statfsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { inviteOf, SOON, useCluster } from './cluster.ts';
import type { Peer } from './peer.ts';

type Made = { readonly id: string };

const MB = 1_000_000;
const LATER = `0 ${(new Date().getUTCHours() + 12) % 24} * * *`;
const cluster = useCluster(1);
const [ash, small] = [cluster.peer('ash'), cluster.stranger('small')];

const sh = (script: string) => execFileSync('sh', ['-ec', script, small.dir], { stdio: 'pipe' });
const post = (path: string, body: object = {}) =>
  small.call<Made>(path, { method: 'POST', body: JSON.stringify(body) });
const freeBytes = ({ bavail, bsize } = statfsSync(small.dir)) => bavail * bsize;

/** Also takes what the agent gives up once it finds the disk full, as a busy app would. */
async function fill(): Promise<void> {
  await expect
    .poll(() => {
      sh(`cd "$0"; fallocate -l ${Math.max(1, freeBytes() - 2 * MB)} "$(mktemp ballast.XXXX)" || true
        for round in 1 2 3; do dd if=/dev/zero bs=4k >>ballast || sync -f .; done`);
      return [freeBytes(), String(sh('stat -c %s "$0/.probe"')).trim()];
    }, SOON)
    .toEqual([0, '0']);
}

test(
  'each kind of backup can be deleted from a disk without one free block',
  { timeout: 600_000 },
  async () => {
    sh(
      'mkdir "$0"; truncate -s 4G "$0.img"; mkfs.ext4 -q -m0 "$0.img"; mount -o loop "$0.img" "$0"; rmdir "$0/lost+found"',
    );
    onTestFinished(() => {
      small.kill();
      sh('umount -l "$0"');
    });
    await small.start({ args: ['--join', await inviteOf(ash)] });
    await post('/apps', { name: 'notes' });
    await small.kith(['volumes:create', 'data', '--peer', 'small', '-a', 'notes']);
    const change = () =>
      writeFileSync(join(globSync(join(small.dir, 'volumes/*'))[0]!, 'photo'), randomBytes(5 * MB));
    const byHand = () => {
      change();
      return small.json<Made>(['volumes:backup', 'data', '--peer', 'small', '-a', 'notes']);
    };
    const [first, second] = [await byHand(), await byHand()];
    const subject = { type: 'volume', app: 'notes', name: 'data' };
    const scheduled = async (engine: string) => {
      const target = { type: 'peer', peer: 'small' };
      const { id } = await post('/kith/backup-schedules', { subject, target, cron: LATER, keep: 9, engine });
      await expect
        .poll(async () => JSON.stringify(await small.call('/kith/backups')), SOON)
        .toContain('succeeded');
      change();
      return post(`/kith/backup-schedules/${id}/backups`);
    };
    const archive = await scheduled('archive');
    const [one, two, last] = [
      await scheduled('restic'),
      await scheduled('restic'),
      await scheduled('restic'),
    ];
    const keptFolder = '"$0/volumes/.kept/00000000-0000-4000-8000-000000000001.aaaaaaaaaaaaaaaa.1"';
    sh(`mkdir -p ${keptFolder}; head -c ${5 * MB} /dev/zero >${keptFolder}/file`);
    const [kept] = (await small.call<{ copies: Made[] }>('/kith/kept-copies')).copies;

    const deletions: [string, Peer, Made][] = [
      ['restic', small, one],
      ['by hand', small, first],
      ['by hand, from another host', ash, second],
      ['archive', small, archive],
      ['restic, from another host', ash, two],
      ['kept data', small, kept!],
    ];
    for (const [kind, peer, { id }] of deletions) {
      await fill();
      // Ops that the full host cannot store hold up its own.
      await ash.kith(['config:set', `NOISE=${randomBytes(8_000).toString('hex')}`, '-a', 'notes']);
      await peer.kith(['backups:destroy', id, '--confirm', id]);
      await expect.poll(() => freeBytes(), { ...SOON, message: kind }).toBeGreaterThan(4 * MB);
    }
    sh('rm "$0"/ballast*');
    small.kill();
    await small.start();
    const listed = await small.kith(['backups']);
    expect(deletions.filter(([, , { id }]) => listed.includes(id)).map(([kind]) => kind)).toEqual([]);
    await small.kith(['backups:download', last.id, '-o', `${small.dir}.tar.zst`]);
  },
);
