import { X509Certificate } from 'node:crypto';
import type { LocalPeer } from '../../../../src/interfaces/local-peer.ts';
import { HTTPS_KEY_NAME, removedPeers } from '../../../../src/ledger/https/cluster-domain.ts';
import type { SealedPair } from '../../../../src/ledger/https/https-types.ts';

/** Prepares a new certificate and key of the cluster domain for the ledger. Both are PEM. */
export function sealPair(localPeer: Pick<LocalPeer, 'seal' | 'view'>, cert: string, key: string): SealedPair {
  const { validFromDate, validToDate } = new X509Certificate(cert);
  return {
    cert,
    key: localPeer.seal('cluster', HTTPS_KEY_NAME, key),
    startsAt: validFromDate.getTime(),
    expiresAt: validToDate.getTime(),
    unknownTo: removedPeers(localPeer.view()),
  };
}
