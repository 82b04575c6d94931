// @module-tag restic
import { randomBytes } from 'node:crypto';
import { mkdir, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { pino } from 'pino';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { archiveEntries } from '../../../agent/data/backups/browsing/backup-listings.ts';
import { readCopy } from '../../../agent/data/backups/copies/read-copy.ts';
import { filesOf } from '../../../agent/data/backups/copies/unpack-copy.ts';
import type { BackupParts, Chunks } from '../../../agent/data/backups/parts.ts';
import { withRestic } from '../../../agent/data/backups/restic/restic.ts';
import { ResticDamage } from '../../../agent/data/backups/restic/run-restic.ts';
import { makeTarSnapshot } from '../../../agent/data/backups/restic/tar-snapshot.ts';
import { ResticWorkspace } from '../../../agent/data/backups/restic/workspace.ts';
import { tarOutput } from '../../../agent/lib/archives/folder-tar.ts';
import type { PeerId } from '../../../src/ids.ts';
import type { DataSource } from '../../../src/interfaces/backups.ts';
import { fileOfSnapshot } from '../../../src/ledger/backups/snapshots.ts';
import { tempDir } from '../../helpers/temp-dir.ts';
import { clusterWithApp } from '../../ledger/builders.ts';

const ROWS = randomBytes(24 * 1024 ** 2);
// Like the free space in PostgreSQL's pages.
for (let page = 0; page < ROWS.length; page += 8192) ROWS.fill(0, page + 300, page + 400);
const dir = await tempDir();
const { signal } = new AbortController();
const [tree, stored] = [join(dir.path, 'tree'), join(dir.path, 'backups/r')];
const repository = { target: { type: 'peer', peer: 'self' as PeerId }, name: 'r', passphrase: null } as const;
const { view } = clusterWithApp(1)[0]!;
const parts = {
  dir,
  name: 'ash',
  closing: signal,
  localPeer: { self: 'self', peers: () => [], view: () => view },
  resticWorkspace: new ResticWorkspace(dir.path),
  log: pino({ enabled: false }),
} as unknown as BackupParts;

beforeAll(async () => {
  await mkdir(tree);
  await writeFile(join(tree, 'rows'), ROWS);
  await withRestic(parts, repository, signal, (restic) => restic.run(['init']));
});
afterAll(() => dir[Symbol.asyncDispose]());

function backUp(tar: Chunks | null) {
  const server = { ...parts, volumes: { onlineTar: async () => tar } } as never;
  return makeTarSnapshot(server, repository, { volume: 'data' } as never, { signal, report() {} } as never);
}

test('a server that fails halfway leaves no snapshot', async () => {
  async function* broken() {
    yield Buffer.alloc(4 * 1024 ** 2, 1);
    throw new Error('The server crashed');
  }
  await expect(backUp(broken())).rejects.toThrow('The server crashed');
  expect(await backUp(null)).toBeNull();
  expect(await readdir(join(stored, 'snapshots')).catch(() => [])).toEqual([]);
});

test('sends only the changes, restores every byte, and fails on a damaged repository', async () => {
  const tar = () => tarOutput(tree, ['--format=gnu', '--sort=name', '.']);
  await backUp(tar());
  await writeFile(join(tree, 'more'), randomBytes(100_000));
  const snapshot = (await backUp(tar()))!;
  expect(snapshot.restic.sentBytes).toBeLessThan(2 * 1024 ** 2);
  const backup = { schedule: repository, file: fileOfSnapshot(repository, snapshot) };
  const source = { kind: 'scheduled', stored: backup } as unknown as DataSource;
  const into = await mkdtemp(join(dir.path, 'into'));
  await filesOf(parts, source, null)(into, () => undefined);
  expect((await readFile(join(into, 'rows'))).equals(ROWS)).toBe(true);
  expect((await buffer(readCopy(parts, source, null))).toString('hex', 0, 4)).toBe('28b52ffd');
  const names = await Array.fromAsync(
    archiveEntries(readCopy(parts, source, null), signal),
    ({ name }) => name,
  );
  expect(names).toEqual(['', 'more', 'rows']);
  await rm(join(stored, 'index'), { recursive: true });
  await expect(buffer(readCopy(parts, source, null))).rejects.toBeInstanceOf(ResticDamage);
}, 60_000);
