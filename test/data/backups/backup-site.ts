import { join } from 'node:path';
import { duplexPair } from 'node:stream';
import { pino } from 'pino';
import type { BackupParts } from '../../../agent/data/backups/parts.ts';
import { ResticWorkspace } from '../../../agent/data/backups/restic/workspace.ts';
import {
  answerExchange,
  type FileRequest,
  fileRequest,
} from '../../../agent/data/backups/sites/file-service.ts';
import { OfficeFolder } from '../../../agent/data/backups/sites/office-folder.ts';
import { SiteClient } from '../../../agent/data/backups/sites/site-client.ts';
import { tempDir } from '../../helpers/temp-dir.ts';
import { DIRECT_CALLS } from '../../../agent/data/backups/folder-helper/file-calls.ts';

/** An office and its folder at a backup site, joined by channels that a test can cut. */
export async function openBackupSite(quotaBytes: number | null = null) {
  const dir = await tempDir();
  const { signal } = new AbortController();
  const settings = {
    calls: DIRECT_CALLS,
    path: join(dir.path, 'backups-mum'),
    record: join(dir.path, 'record'),
    quotaBytes,
  };
  let folder = new OfficeFolder(settings);
  const link: { cuts: (asked: FileRequest) => 'request' | 'answer' | null } = { cuts: () => null };
  const open = (_site: string, _service: unknown, request: unknown) => {
    const asked = fileRequest.parse(request);
    const cut = link.cuts(asked);
    if (cut === 'request') return Promise.reject(new Error('The site is away'));
    const [channel, far] = duplexPair();
    far.on('error', () => undefined);
    void answerExchange(far, far, asked, async (body) => {
      const result = await folder.answer(asked, body, signal);
      if (cut === 'answer') channel.destroy();
      return result;
    });
    return Promise.resolve({ channel });
  };
  const sites = { links: new Map([['id', { id: 'id', name: 'mum', purpose: 'backups', side: 'office' }]]) };
  const parts = {
    localPeer: { view: () => ({ sites }) },
    siteLinks: { open },
    resticWorkspace: new ResticWorkspace(dir.path),
    log: pino({ enabled: false }),
  } as unknown as BackupParts;
  return {
    path: settings.path,
    link,
    parts,
    signal,
    client: () => new SiteClient(parts, 'mum', signal),
    restart: () => void (folder = new OfficeFolder(settings)),
    async passHours(hours: number) {
      for (let hour = 0; hour < hours; hour += 1) await folder.passHour(signal);
    },
    [Symbol.asyncDispose]: () => dir[Symbol.asyncDispose](),
  };
}
