import { z } from 'zod';
import type { BlobId } from '../../ids.ts';
import { blob, count, text } from '../../ledger/body-fields.ts';
import { slug, variant } from '../../ledger/releases/release-bodies.ts';
import type { SlugRef, Variant } from '../../ledger/releases/release-types.ts';

/** One of the office's blobs, as an order names it. */
export type SiteFile = {
  readonly blob: BlobId;
  /** The SHA-256 of the content. Another zstd may pack it differently, so the site's blob gets another id. */
  readonly sum: string;
  readonly contentBytes: number;
  /** The blob is the content compressed with zstd. Otherwise it is the content itself. */
  readonly isPacked: boolean;
};

/** All that a site may need to run a slug. Blob ids are the office's, and each site fetches only what suits its hosts. */
export type Shipment = {
  /** Without git history or recipe. */
  readonly slug: SlugRef;
  readonly variants: readonly Variant[];
  /** Stack images for Docker hosts that have none, by `stackKey`. See `dateOf` for `madeAt`, which a stored shipment may lack. */
  readonly stacks: readonly {
    readonly key: string;
    readonly name: string;
    readonly blob: BlobId;
    readonly madeAt?: number;
  }[];
  readonly files: readonly SiteFile[];
};

export const siteFile: z.ZodType<SiteFile> = z.object({
  blob,
  sum: blob,
  contentBytes: count,
  isPacked: z.boolean(),
});

export const shipment: z.ZodType<Shipment> = z.object({
  slug,
  variants: z.array(variant).max(8),
  stacks: z.array(z.object({ key: text(64), name: text(200), blob, madeAt: count.exactOptional() })).max(16),
  files: z.array(siteFile).max(4_096),
});

/** `key` is a `stackKey`, and `madeAt` the image's `dateOf` at the office. */
export const offeredStacks = z.array(
  z.object({ key: text(32), name: text(200), madeAt: count, file: siteFile }),
);

export type OfferedStack = z.infer<typeof offeredStacks>[number];
