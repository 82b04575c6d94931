// @module-tag restic
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { chmodSync, linkSync, mkdirSync, readdirSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pino } from 'pino';
import { expect, test } from 'vitest';
import type { BackupParts } from '../../../agent/data/backups/parts.ts';
import { withRestic } from '../../../agent/data/backups/restic/restic.ts';
import { restoreSnapshot } from '../../../agent/data/backups/restic/restore-snapshot.ts';
import { ResticWorkspace } from '../../../agent/data/backups/restic/workspace.ts';
import { VolumeFolders } from '../../../agent/data/volumes/volume-folders.ts';
import type { PeerId, VolumeId } from '../../../src/ids.ts';
import type { OnFilled } from '../../../src/interfaces/volumes.ts';
import { tempDir } from '../../helpers/temp-dir.ts';

const MIB = 1024 ** 2;
const [VOLUME, COPY] = ['00000000-0000-4000-8000-000000000001' as VolumeId, 'a'.repeat(16)];
const target = { type: 'peer', peer: 'self' as PeerId } as const;

function makeLibrary(root: string): void {
  for (const folder of ['a [1]*', 'empty', 'latin', 'z']) mkdirSync(join(root, folder), { recursive: true });
  const photo = randomBytes(5 * MIB);
  for (let n = 0; n < 14; n += 1) {
    writeFileSync(join(root, 'a [1]*', `IMG_${n}😀`), photo.subarray(n));
    symlinkSync('nowhere', join(root, 'a [1]*', `IMG_${n}`));
  }
  for (const name of ['è', 'é']) writeFileSync(Buffer.from(join(root, 'latin', name), 'latin1'), photo);
  linkSync(join(root, 'a [1]*', 'IMG_0😀'), join(root, 'z', 'linked'));
  chmodSync(join(root, 'a [1]*'), 0o555);
}

function describeTree(root: string): readonly string[] {
  const script = String.raw`find . -printf '%p %y %m %T@ %n %l\n'; find . -type f -exec sha1sum {} +`;
  return execFileSync('sh', ['-c', script], { cwd: root, encoding: 'latin1' }).split('\n').sort();
}

test(
  'a restore that was cut continues after a restart, and gives the same files',
  { timeout: 180_000 },
  async () => {
    await using dir = await tempDir();
    makeLibrary(join(dir.path, 'tree'));
    const partsWith = (closing: AbortSignal) =>
      ({
        dir,
        closing,
        localPeer: { self: target.peer, peers: () => [] },
        resticWorkspace: new ResticWorkspace(dir.path),
        log: pino({ enabled: false }),
      }) as unknown as BackupParts;
    const [{ signal }, cut] = [new AbortController(), new AbortController()];
    await withRestic(partsWith(signal), { target, name: 'r', passphrase: null }, signal, async (restic) => {
      await restic.run(['init']);
      await restic.run(['backup', './tree'], { cwd: dir.path });
    });
    const [sha256 = ''] = readdirSync(join(dir.path, 'backups/r/snapshots'));
    const file = { name: 'r', sha256, bytes: 0, passphrase: null, restic: { folder: 'tree' } };
    const backup = { schedule: { target }, file } as never;
    const attempt = async (closing: AbortSignal, onBytes: OnFilled): Promise<VolumeFolders> => {
      const folders = await VolumeFolders.open(join(dir.path, 'volumes'));
      await folders.receive(
        VOLUME,
        COPY,
        (into, work) => restoreSnapshot(partsWith(closing), backup, { into, path: null, onBytes, work }),
        sha256,
      );
      return folders;
    };

    await expect(
      attempt(cut.signal, (bytes) => void (bytes > 33 * MIB && cut.abort(new Error('cut')))),
    ).rejects.toThrow('cut');
    expect((await VolumeFolders.open(join(dir.path, 'volumes'))).held()).toEqual([]);

    let skipped = 0;
    const folders = await attempt(signal, (_, extent) => (skipped = extent?.skippedBytes ?? 0));
    await folders.take(VOLUME, COPY, false);
    const restored = folders.path(VOLUME, COPY);
    expect(skipped).toBeGreaterThan(20 * MIB);
    expect(describeTree(restored)).toEqual(describeTree(join(dir.path, 'tree')));
    expect(statSync(join(restored, 'z/linked')).nlink).toBe(2);
    expect(readdirSync(join(dir.path, 'volumes/.unfinished'))).toEqual([]);
    for (const root of [restored, join(dir.path, 'tree')]) chmodSync(join(root, 'a [1]*'), 0o755);
  },
);
