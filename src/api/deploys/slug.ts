import type { SlugRef } from '../../ledger/releases/release-types.ts';
import { slugUuid } from '../../lib/names/uuids.ts';
import { stackRef, type NamedResource } from '../stack.ts';
import { slugKey } from '../../ledger/releases/type-images.ts';
import { isoTime } from '../../lib/text/iso-time.ts';
import type { Given } from '../../ledger/given.ts';

export type SlugResource = {
  readonly id: string;
  readonly blob: { readonly method: 'get' | 'put'; readonly url: string };
  readonly process_types: Readonly<Record<string, string>>;
  readonly stack: NamedResource;
  readonly commit: string | null;
  readonly commit_description: string | null;
  readonly checksum: string | null;
  readonly size: number | null;
  readonly buildpack_provided_description: string | null;
  readonly created_at: string;
  readonly updated_at: string;
};

/** A slug's API id: the one issued before its upload, or else one derived from its content hash. */
export function slugIdOf(slug: SlugRef): string {
  return slug.upload ?? slugUuid(slugKey(slug));
}

/** Describes a slug. `bytes` is null until it is uploaded. */
export type SlugFacts = {
  readonly id: string;
  readonly url: string;
  readonly processTypes: Readonly<Record<string, string>>;
  readonly stack: string;
  readonly commit: string | null;
  readonly checksum: string | null;
  readonly bytes: number | null;
  readonly buildpack: string | null;
  readonly given: Given | undefined;
  readonly at: number;
};

export function slugResource(facts: SlugFacts): SlugResource {
  return {
    id: facts.id,
    blob: { method: facts.bytes === null ? 'put' : 'get', url: facts.url },
    process_types: facts.processTypes,
    stack: stackRef(facts.stack),
    commit: facts.commit,
    commit_description: facts.given?.commit_description ?? null,
    checksum: facts.checksum,
    size: facts.bytes,
    buildpack_provided_description: facts.buildpack,
    created_at: isoTime(facts.at),
    updated_at: isoTime(facts.at),
  };
}
