import { createHash } from 'node:crypto';
import type { AddonId, AppId } from '../../../src/ids.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';

/** Derives the password of an add-on or server. The same arguments give the same result on every peer, so retries are safe. */
export type SecretMaker = (owner: AddonId | AppId, generation: string) => string;

/** The generation of an add-on's initial credentials. */
export const FIRST_GENERATION = 'first';

/** Hashes a sealed value. Sealing is deterministic, and impossible without the cluster's data key. */
export function secretMaker(localPeer: Pick<LocalPeer, 'seal'>): SecretMaker {
  return (owner, generation) =>
    createHash('sha256')
      .update(localPeer.seal('cluster', 'add-on password', `${owner}/${generation}`))
      .digest('base64url');
}
