import { createHash } from 'node:crypto';
import type { AddonId } from '../../src/ids.ts';
import type { LocalPeer } from '../../src/interfaces/local-peer.ts';

/** Derives an add-on's password. The same arguments give the same result on every peer, so retries are safe. */
export type SecretMaker = (addon: AddonId, generation: string) => string;

/** The generation of an add-on's initial credentials. */
export const FIRST_GENERATION = 'first';

/** Hashes a sealed value. Sealing is deterministic, and impossible without the cluster's data key. */
export function secretMaker(localPeer: Pick<LocalPeer, 'seal'>): SecretMaker {
  return (addon, generation) =>
    createHash('sha256')
      .update(localPeer.seal('cluster', 'add-on password', `${addon}/${generation}`))
      .digest('base64url');
}
