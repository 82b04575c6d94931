// @module-tag restic
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import {
  globSync,
  readdirSync,
  readFileSync,
  rmSync,
  truncateSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { basename, join } from 'node:path';
import { expect, test } from 'vitest';
import type { BackupResource, BackupScheduleResource } from '../../src/api/data/backup.ts';
import { SOON, useCluster } from './cluster.ts';

const SLOW = { timeout: 240_000 };
/** Twelve hours away, so that no scheduled time falls into the test. */
const LATER = `0 ${(new Date().getUTCHours() + 12) % 24} * * *`;

const cluster = useCluster(2);
const [ash, birch] = [cluster.peer('ash'), cluster.peer('birch')];
const made = { schedule: '', repository: '', volume: '' };

function post<T>(path: string, body: object = {}): Promise<T> {
  return birch.call(`/kith/backup-schedules${path}`, { method: 'POST', body: JSON.stringify(body) });
}

function schedule(more: object): Promise<BackupScheduleResource> {
  const subject = { type: 'volume', app: 'notes', name: 'data' };
  return post('', { subject, target: { type: 'peer', peer: 'birch' }, cron: LATER, keep: 2, ...more });
}

function run(): Promise<BackupResource> {
  return post(`/${made.schedule}/backups`);
}

function stored(folder: string): readonly string[] {
  return readdirSync(join(made.repository, folder));
}

/** Keeps size and modification time, so that only the contents show the change. */
function writeNote(text: string): void {
  writeFileSync(join(made.volume, 'note [1]'), text);
  utimesSync(join(made.volume, 'note [1]'), 1_000, 1_000);
}

test('a schedule writes archives until it is switched to restic', SLOW, async () => {
  await ash.kith(['apps:create', 'notes', '--no-remote']);
  await ash.kith(['volumes:create', 'data', '--peer', 'ash', '-a', 'notes']);
  await expect
    .poll(() => (made.volume = globSync(join(ash.dir, 'volumes', '*'))[0] ?? ''), SOON)
    .not.toBe('');
  writeFileSync(join(made.volume, 'photo'), randomBytes(3_000_000));
  writeNote('one');
  expect(await schedule({})).toMatchObject({ engine: 'archive' });
  await expect.poll(() => birch.call('/kith/backups'), SOON).toMatchObject([{ status: 'succeeded' }]);
  expect(await schedule({ engine: 'auto' })).toMatchObject({ engine: 'archive' });
  const { id, repository = '' } = await schedule({ engine: 'restic' });
  expect(await schedule({})).toMatchObject({ id, engine: 'restic', repository });
  made.schedule = id;
  made.repository = join(birch.dir, 'backups', repository);
  expect(await run()).toMatchObject({ error: null, file: repository, bytes: 3_000_003 });
  expect(await ash.call('/kith/backup-schedules')).toMatchObject([{ last_check: { error: null } }]);
});

test('the file browser lists a snapshot', SLOW, async () => {
  const [newest] = await birch.call<readonly BackupResource[]>('/kith/backups');
  expect(newest?.file).toBe(basename(made.repository));
  expect(await birch.call(`/kith/file-sources/backup.${newest?.id}/entries`)).toMatchObject({
    entries: [{ name: 'note [1]', type: 'file', bytes: 3 }, { name: 'photo' }],
  });
});

test('a cancelled backup leaves no lock and no snapshot', SLOW, async () => {
  const endless = join(made.volume, 'endless');
  writeFileSync(endless, '');
  truncateSync(endless, 1024 ** 4);
  const running = run();
  await expect.poll(() => stored('locks'), SOON).toHaveLength(1);
  await birch.kith(['backups:cancel', made.schedule]);
  expect(await running).toMatchObject({ status: 'failed', error: 'It was cancelled' });
  expect([stored('locks').length, stored('snapshots').length]).toEqual([0, 1]);
  rmSync(endless);
});

test('restic alone restores a backup, and doctor reports one that has vanished', SLOW, async () => {
  rmSync(join(made.repository, 'snapshots', stored('snapshots').join()));
  writeNote('two');
  expect(await run()).toMatchObject({ error: null });
  expect(JSON.stringify(await ash.call('/kith/doctor'))).toContain('snapshot was deleted');
  writeNote('six');
  expect(await run()).toMatchObject({ error: null });
  expect(JSON.stringify(await ash.call('/kith/doctor'))).not.toContain('snapshot was deleted');
  const out = join(cluster.dir, 'out');
  execFileSync('restic', ['-r', made.repository, '--no-cache', 'restore', 'latest', '--target', out], {
    env: { ...process.env, RESTIC_PASSWORD: 'kith' },
  });
  expect(readFileSync(join(out, readdirSync(out).join(), 'note [1]'), 'utf8')).toBe('six');
});

test('a backup reads the live copy, and has the latest write', SLOW, async () => {
  await ash.kith(['volumes:replicate', 'data', '--peer', 'birch', '-a', 'notes']);
  rmSync(join(ash.dir, 'volumes', '.still'), { recursive: true });
  for (const peer of [ash, birch]) {
    await expect
      .poll(() => peer.call('/kith/apps/notes/volumes'), SOON)
      .toMatchObject([{ live_copy: { age_seconds: expect.any(Number) } }]);
  }
  writeNote('longer');
  expect(await run()).toMatchObject({ error: null, bytes: 3_000_006 });
  expect(readdirSync(join(ash.dir, 'volumes'))).not.toContain('.still');
});
