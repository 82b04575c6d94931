import { existsSync } from 'node:fs';
import { stat } from 'node:fs/promises';
import { unlessMissing } from '../../lib/files/disk.ts';
import { mustFit } from '../../lib/files/keep-room.ts';
import { PlatformError } from '../../../src/errors.ts';
import type { BlobId } from '../../../src/ids.ts';
import type { ArrivedSlug, LocalBlob, SiteFiles } from '../../../src/interfaces/site-files.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import type { SlugRef } from '../../../src/ledger/releases/release-types.ts';
import { linksOf } from '../../../src/ledger/sites/links.ts';
import type { SiteId, SiteLink } from '../../../src/ledger/sites/site-types.ts';
import { fileService } from '../../../src/sites/files/file-service.ts';
import { planDelivery } from '../../../src/sites/files/plan-delivery.ts';
import type { Shipment, SiteFile } from '../../../src/sites/files/shipment.ts';
import { hostsPart, siteHostsOf } from '../../../src/sites/files/site-hosts.ts';
import type { FileCache } from './file-cache.ts';
import type { FileFetcher } from './file-fetcher.ts';
import type { FileSender } from './file-sender.ts';
import type { FileParts } from './parts.ts';

export type Opened = {
  readonly cache: FileCache;
  readonly sender: FileSender;
  readonly fetcher: FileFetcher;
};
type FilesOf = (link: SiteLink) => readonly SiteFile[];

/** Loads its parts and creates its folder at the first use. `file-fetcher.ts` explains the transfer. */
export class AgentSiteFiles implements SiteFiles {
  readonly #parts: FileParts;
  readonly #sources: FilesOf[] = [];
  #opened: Promise<Opened> | null = null;

  constructor(parts: FileParts) {
    const { siteLinks, localPeer } = parts;
    this.#parts = parts;
    siteLinks.reportWith(hostsPart, () => siteHostsOf(localPeer.view(), localPeer.peers()));
    siteLinks.serve(fileService, async (request, link) => {
      const file = this.#filesOf(link).find(({ sum }) => sum === request.sum);
      if (file === undefined)
        throw new PlatformError('forbidden', `The order for "${link.name}" does not name this file`);
      const { sender } = await this.open();
      return { reply: {}, stream: (channel) => sender.send(link.id, file, request, channel) };
    });
  }

  namedBy(filesOf: FilesOf): void {
    this.#sources.push(filesOf);
  }

  async describeSlug(app: App, slug: SlugRef, signal: AbortSignal): Promise<Shipment> {
    const { describeSlug } = await import('./describe-slug.ts');
    return await describeSlug(this.#parts, (await this.open()).cache, app, slug, signal);
  }

  async describeBlob(blob: BlobId, isPacked: boolean, signal: AbortSignal): Promise<SiteFile> {
    const { describeBlob } = await import('./blob-content.ts');
    return await describeBlob((await this.open()).cache, { blob, isPacked }, signal);
  }

  whyUnfit(site: SiteId, shipment: Shipment): string | null {
    const hosts = this.#parts.siteLinks.reportOf(site, hostsPart);
    const plan = hosts === null || hosts.kinds.length === 0 ? null : planDelivery(shipment, hosts);
    return plan?.tag === 'unfit' ? plan.why : null;
  }

  async fetchSlug(
    site: SiteId,
    shipment: Shipment,
    app: App | null,
    signal: AbortSignal,
  ): Promise<ArrivedSlug> {
    const { fetchSlug } = await import('./fetch-slug.ts');
    return await fetchSlug(this.#parts, (await this.open()).fetcher, { site, shipment, app }, signal);
  }

  async fetchBlob(
    site: SiteId,
    file: SiteFile,
    similar: readonly BlobId[],
    signal: AbortSignal,
  ): Promise<LocalBlob> {
    const { fetcher } = await this.open();
    const local = await fetcher.fetch({ links: this.#parts.siteLinks, site }, [file], similar, signal);
    return local.get(file.blob) as LocalBlob;
  }

  async mustHaveRoomFor(file: SiteFile, action: string): Promise<void> {
    const { cache } = await this.open();
    if ((await cache.renew(file)) !== null) return;
    const draft = await unlessMissing(stat(cache.path(file.sum, 'draft')));
    // The content is stored whole, and then packed to at most half its size.
    const bytes = Math.max(0, file.contentBytes * (file.isPacked ? 1.5 : 2) - (draft?.blocks ?? 0) * 512);
    await mustFit({ action, dir: this.#parts.folder, bytes, isChore: true });
  }

  async collect(): Promise<void> {
    if (!existsSync(this.#parts.folder)) return;
    const { cache, sender } = await this.open();
    const named = new Set<string>();
    for (const link of linksOf(this.#parts.localPeer.view()))
      for (const file of this.#filesOf(link)) {
        named.add(file.sum);
        if (link.side === 'site') await cache.renew(file);
      }
    await cache.collect(named);
    sender.forget();
  }

  #filesOf(link: SiteLink): readonly SiteFile[] {
    return this.#sources.flatMap((filesOf) => filesOf(link));
  }

  /** Also for the changes of stacks, which share the cache. */
  open(): Promise<Opened> {
    this.#opened ??= open(this.#parts).catch((error: unknown) => {
      this.#opened = null;
      throw error;
    });
    return this.#opened;
  }
}

async function open(parts: FileParts): Promise<Opened> {
  const { FileCache } = await import('./file-cache.ts');
  const { FileSender } = await import('./file-sender.ts');
  const { FileFetcher } = await import('./file-fetcher.ts');
  const cache = await FileCache.open(parts);
  return { cache, sender: new FileSender(cache), fetcher: new FileFetcher(cache) };
}
