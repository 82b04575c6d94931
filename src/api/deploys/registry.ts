import { tagKey } from '../../ledger/registry/fold-registry.ts';
import type { RegistryTag } from '../../ledger/registry/registry-types.ts';
import type { ReleaseResource } from './release.ts';
import { isoTime } from '../../lib/text/iso-time.ts';

export type RegistryTagResource = {
  /** `TYPE:TAG` */
  readonly id: string;
  readonly type: string;
  readonly tag: string;
  readonly digest: string;
  /** Compressed bytes, for all platforms. */
  readonly size: number;
  readonly pushed_at: string;
};

/** `release` is null if the app already has these images. */
export type RegistryReleaseResource = { readonly release: ReleaseResource | null };

export function registryTagResource({
  type,
  tag,
  manifest,
  blobs,
  pushedAt,
}: RegistryTag): RegistryTagResource {
  return {
    id: tagKey(type, tag),
    type,
    tag,
    digest: `sha256:${manifest.id}`,
    size: blobs.reduce((sum, { bytes }) => sum + bytes, manifest.bytes),
    pushed_at: isoTime(pushedAt),
  };
}
