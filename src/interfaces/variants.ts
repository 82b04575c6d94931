import type { Readable } from 'node:stream';
import type { SlugDeploy } from '../deploys/variants/slug-history.ts';
import type { SlugRef } from '../ledger/releases/release-types.ts';

export type VariantJob = SlugDeploy & {
  readonly arch: string;
  readonly print: (line: string) => void;
  readonly signal: AbortSignal;
};

/** Each way to make a variant puts a slug into the local blob store, and changes nothing in the ledger. */
export type VariantPuller = { pullVariant(job: VariantJob): Promise<SlugRef> };
export type VariantBuilder = { buildVariant(job: VariantJob, open: () => Readable): Promise<SlugRef> };

/** Lends the files of a deploy's commit to `use`, as a `.tar`. Calls must not overlap. */
export type WithCommit = (
  job: VariantJob,
  use: (open: () => Readable) => Promise<SlugRef>,
) => Promise<SlugRef>;
