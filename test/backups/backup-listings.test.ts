import { mkdirSync, mkdtempDisposableSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { listLines } from '../../agent/backups/browsing/backup-listings.ts';
import type { RunOptions } from '../../agent/backups/restic/restic.ts';
import { runRestic } from '../../agent/backups/restic/run-restic.ts';

test('tells a lost snapshot from an empty one', { tags: ['restic'] }, async ({ signal }) => {
  using dir = mkdtempDisposableSync(join(tmpdir(), 'kith-restic-'));
  const env = { RESTIC_REPOSITORY: 'repository', RESTIC_PASSWORD: 'test' };
  const run = (args: readonly string[], options?: RunOptions): Promise<void> =>
    runRestic([...args, '--no-cache'], { env, cwd: dir.path, onLine: options?.onLine, signal });
  mkdirSync(join(dir.path, 'data'));
  await run(['init']);
  await run(['backup', 'data']);
  const snapshots = join(dir.path, 'repository/snapshots');
  const [id = ''] = readdirSync(snapshots);
  const list = (): Promise<void> => listLines({ run }, id, '/data', () => true);
  await expect(list()).resolves.toBeUndefined();
  rmSync(join(snapshots, id));
  await expect(list()).rejects.toThrow('missing or damaged');
});
