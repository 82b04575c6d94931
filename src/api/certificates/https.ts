import { X509Certificate } from 'node:crypto';
import { pairInUse, removedPeers } from '../../ledger/https/cluster-domain.ts';
import { wildcardDuties, wildcardFailure } from '../../ledger/https/https-duties.ts';
import { isStandIn } from '../../ledger/cluster/standing.ts';
import type { View } from '../../ledger/view.ts';
import { isoTime } from '../../lib/text/iso-time.ts';

/** The cluster domain and its certificate. */
export type HttpsResource = {
  readonly enabled: boolean;
  readonly domain: string | null;
  /** The certificate is ordered with ACME, so devices install nothing. */
  readonly public: boolean;
  /** The root that devices install, as PEM, and its SHA-256 fingerprint. */
  readonly ca_cert: string | null;
  readonly fingerprint: string | null;
  /** When the root or the ordered certificate expires. Null until there is one. */
  readonly expires_at: string | null;
  /** Why the certificate cannot be ordered or renewed. */
  readonly failure: string | null;
  /** The names of removed peers that may still have the private key. */
  readonly exposed_to: readonly string[];
  /** The root that devices install for `.local` names and private addresses, as PEM, and its SHA-256. */
  readonly local_root: {
    readonly ca_cert: string;
    readonly fingerprint: string;
    /** Windows shows only this fingerprint. */
    readonly sha1: string;
  } | null;
};

export function httpsResource(view: View): Omit<HttpsResource, 'local_root'> {
  const { domain } = view.https;
  const pair = pairInUse(view.https);
  const root = domain?.authority?.cert ?? null;
  const lacksHook = domain?.isOn === true && root === null && wildcardDuties(view).length === 0;
  return {
    enabled: domain?.isOn ?? false,
    domain: domain?.name ?? null,
    public: domain?.authority === null,
    ca_cert: root,
    fingerprint: root === null ? null : new X509Certificate(root).fingerprint256,
    expires_at: pair === null ? null : isoTime(pair.expiresAt),
    failure: lacksHook
      ? 'No DNS hook manages the domain. Set one with `kith certs:dns:set ZONES`'
      : (wildcardFailure(view)?.reason ?? null),
    exposed_to: removedPeers(view)
      .filter((peer) => pair !== null && !pair.unknownTo.includes(peer) && !isStandIn(view.members.get(peer)))
      .map((peer) => view.members.get(peer)?.name ?? peer),
  };
}
