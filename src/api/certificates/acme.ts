import type { View } from '../../ledger/view.ts';
import { shownUrl } from '../../lib/names/secret-url.ts';
import { isoTime } from '../../lib/text/iso-time.ts';

export const LETS_ENCRYPT = 'https://acme-v02.api.letsencrypt.org/directory';

/** The cluster's ACME settings. The account key is never included in a response. */
export type AcmeResource = {
  readonly directory_url: string | null;
  readonly email: string | null;
  /** The CA certificate (PEM) to trust for a private ACME directory. */
  readonly ca: string | null;
  readonly updated_at: string | null;
  /** Omits the webhook's URL, which may contain a secret. */
  readonly dns_hook: {
    readonly kind: 'command' | 'webhook';
    readonly zones: readonly string[];
    readonly wait_seconds: number;
  } | null;
};

/** The values of a CAA record that lets only this cluster order certificates. */
export type CaaResource = {
  /** The authority's name in CAA records, or null if it publishes none. */
  readonly issuer: string | null;
  readonly account_url: string;
};

export function acmeResource({ acme, https: { hook } }: View): AcmeResource {
  const dns: AcmeResource['dns_hook'] = hook && {
    kind: hook.url === null ? 'command' : 'webhook',
    zones: hook.zones,
    wait_seconds: hook.waitSeconds,
  };
  if (acme === null) return { directory_url: null, email: null, ca: null, updated_at: null, dns_hook: dns };
  const { directory, email, ca, setAt } = acme;
  return { directory_url: shownUrl(directory), email, ca, updated_at: isoTime(setAt), dns_hook: dns };
}
