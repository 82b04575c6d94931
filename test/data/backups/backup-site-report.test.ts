import { mkdir, rm, symlink } from 'node:fs/promises';
import { join } from 'node:path';
import { type Duplex, duplexPair } from 'node:stream';
import { expect, test, vi } from 'vitest';
import { BackupSite } from '../../../agent/data/backups/sites/backup-site.ts';
import { exchange, type FileRequest } from '../../../agent/data/backups/sites/file-service.ts';
import type { UsageReport } from '../../../src/data/backup-sites/usage-types.ts';
import { testChores } from '../../helpers/chores.ts';
import { MemoryNetwork } from '../../helpers/memory-mesh.ts';
import { tempDir } from '../../helpers/temp-dir.ts';

type Handler = (
  asked: FileRequest,
  link: object,
  signal: AbortSignal,
) => Promise<{ stream: (channel: Duplex) => Promise<void> }>;

test('a backup site reports a disk that refuses writes, until one succeeds', async () => {
  await using dir = await tempDir();
  const { signal } = new AbortController();
  const link = { id: 'id', name: 'mum', purpose: 'backups', side: 'site' };
  const view = { members: new Map(), sites: { links: new Map([['id', link]]) } };
  const siteLinks = {
    serve: vi.fn<(service: unknown, handler: Handler) => void>(),
    reportWith: vi.fn<(part: unknown, make: (link: object) => UsageReport) => void>(),
  };
  new BackupSite({
    siteLinks,
    dir,
    closing: signal,
    mesh: new MemoryNetwork().add('box'),
    localPeer: { self: 'box', view: () => view },
    config: { backupDir: null, backupQuotaMiB: null },
    chores: testChores(),
  } as unknown as ConstructorParameters<typeof BackupSite>[0]).serve();
  const fault = () => siteLinks.reportWith.mock.lastCall?.[1](link).fault;
  const upload = 'a'.repeat(32);
  const write = async () => {
    const asked = { do: 'write', path: 'kith-a.age', upload, offset: 0, bytes: 1, isLast: true } as const;
    const [near, far] = duplexPair();
    void (await siteLinks.serve.mock.lastCall?.[1](asked, link, signal))?.stream(
      far.on('error', () => undefined),
    );
    await exchange(near, asked, Buffer.from('x'));
  };

  // Unlike permissions, a dead link also stops root.
  const uploads = join(dir.path, 'backups-mum/.uploads');
  await mkdir(uploads, { recursive: true });
  await symlink('nowhere/file', join(uploads, upload));
  await expect(write()).rejects.toThrow('ENOENT');
  expect(fault()).toContain('Its last write failed');
  await rm(join(uploads, upload));
  await write();
  expect(fault()).toBeNull();
});
