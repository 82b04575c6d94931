import { randomBytes } from 'node:crypto';
import { PlatformError } from '../../../src/errors.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import { createSigner, type Signer } from '../../../src/ledger/signing.ts';
import { needsLinkKey, removalsIn } from '../../../src/ledger/sites/link-keys.ts';
import type { LinkKey } from '../../../src/ledger/sites/site-types.ts';
import type { View } from '../../../src/ledger/view.ts';
import { BY_KITH } from '../../lib/by-kith.ts';

/** The name under which link keys and invites are sealed. */
export const SEED_SEAL = 'link key';

export function newSeed(): string {
  return randomBytes(32).toString('base64url');
}

export function signerOf(seed: string): Signer {
  return createSigner(Buffer.from(seed, 'base64url'));
}

export function mustHaveLinkKey({ sites }: View): LinkKey {
  const key = sites?.keys[0];
  if (key === undefined) throw new PlatformError('unavailable', 'The link key has not reached this host yet');
  return key;
}

/** Makes the cluster's first link key, or replaces one that a removed host has. */
export async function renewLinkKey(localPeer: LocalPeer): Promise<void> {
  if (!needsLinkKey(localPeer.view())) return;
  const after = removalsIn(localPeer.view());
  // The data key that follows a removal may not have arrived yet.
  if (after.length > 0) await localPeer.rotateKey(BY_KITH);
  const seed = newSeed();
  const secret = localPeer.seal('cluster', SEED_SEAL, seed);
  await localPeer.command({ type: 'site.key', key: signerOf(seed).peer, secret, after }, BY_KITH);
}
