import type { BlobId } from '../ids.ts';
import type { App } from '../ledger/apps/app-types.ts';
import type { SlugRef, Variant } from '../ledger/releases/release-types.ts';
import type { SiteId, SiteLink } from '../ledger/sites/site-types.ts';
import type { Shipment, SiteFile } from '../sites/files/shipment.ts';

export type LocalBlob = { readonly id: BlobId; readonly bytes: number };

/** A shipment in this host's blob store. `variants` are for the site's other architectures. */
export type ArrivedSlug = { readonly slug: SlugRef; readonly variants: readonly Variant[] };

/** Gets slugs, images, stacks and Kith's packages from an office to its sites. Only what a site lacks crosses the link. */
export interface SiteFiles {
  /**
   * Adds a source of the files that a link's order names. An office refuses to send any other file. A site keeps these
   * files, also unfinished ones, even though no release uses them yet.
   */
  namedBy(filesOf: (link: SiteLink) => readonly SiteFile[]): void;

  /**
   * At the office. Waits for variants that are under way, and pulls an image for architectures that only sites have.
   * Reads each new blob once, which may take minutes. The caller keeps the blobs of `files` in reach.
   */
  describeSlug(app: App, slug: SlugRef, signal: AbortSignal): Promise<Shipment>;
  /** At the office. @param isPacked whether the blob is a `.zst` whose exact bytes do not matter */
  describeBlob(id: BlobId, isPacked: boolean, signal: AbortSignal): Promise<SiteFile>;
  /** At the office: why no host of the site could run the shipment. Null if one can, or if the site has not reported. */
  whyUnfit(site: SiteId, shipment: Shipment): string | null;

  /**
   * At a site. Also gives the cluster a stack image if it lacks one. Rejects with `invalid_params` if no host could run
   * the slug. After any other failure, call it again: it continues, also after a reboot. It ends when the link stalls,
   * so it needs no time limit. Once it has succeeded on a host, it is cheap there and needs no uplink.
   * @param app the site's app, whose earlier releases supply the unchanged parts
   */
  fetchSlug(site: SiteId, shipment: Shipment, app: App | null, signal: AbortSignal): Promise<ArrivedSlug>;
  /** @throws NoRoom if fetching the file would take the disk's reserve */
  mustHaveRoomFor(file: SiteFile, action: string): Promise<void>;
  /** Like `fetchSlug`. @param similar packed blobs of this cluster that may share content with the file */
  fetchBlob(
    site: SiteId,
    file: SiteFile,
    similar: readonly BlobId[],
    signal: AbortSignal,
  ): Promise<LocalBlob>;
}
