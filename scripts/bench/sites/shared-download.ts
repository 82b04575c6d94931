import { join } from 'node:path';
import { pino } from 'pino';
import { openBlobs } from '../../../agent/hosts/blobs/blob-store.ts';
import { askOffice, type Office } from '../../../agent/sites/files/ask-office.ts';
import { FileCache } from '../../../agent/sites/files/file-cache.ts';
import { FileFetcher } from '../../../agent/sites/files/file-fetcher.ts';
import { fileService, type FileRequest } from '../../../src/sites/files/file-service.ts';
import { MemoryMesh } from '../../../test/hosts/blobs/memory-mesh.ts';
import type { Download } from './shop.ts';

/** The first site to get a release stores it. The others repeat its requests, so they need no disk. */
export async function openSharedDownload(dir: string): Promise<Download> {
  const log = pino({ level: 'warn' });
  const { signal } = new AbortController();
  const blobs = await openBlobs({ dir: join(dir, 'blobs'), mesh: new MemoryMesh().peer('site'), log });
  const parts = { folder: join(dir, 'site-files'), blobs, log, closing: signal };
  const fetcher = new FileFetcher(await FileCache.open({ ...parts, holders: () => [], others: () => [] }));
  const requestsByVersion = new Map<string, readonly FileRequest[]>();
  return async (office, { version, slug }, isFirstRelease) => {
    const known = requestsByVersion.get(version);
    if (known !== undefined) {
      for (const request of isFirstRelease ? [] : known)
        await Array.fromAsync(askOffice(office, request, signal));
      return;
    }
    const requests: FileRequest[] = [];
    const links: Office['links'] = {
      open(site, service, request, until) {
        requests.push(fileService.request.parse(request));
        return office.links.open(site, service, request, until);
      },
    };
    await fetcher.fetch({ ...office, links }, slug.files, [], signal);
    requestsByVersion.set(version, requests);
  };
}
