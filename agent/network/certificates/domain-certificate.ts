import { coversName } from '../../../src/lib/names/covers-name.ts';
import { HTTPS_KEY_NAME, pairInUse } from '../../../src/ledger/https/cluster-domain.ts';
import type { View } from '../../../src/ledger/view.ts';
import type { NamedPair, TlsPair } from '../../../src/network/routing/choose-certificate.ts';
import { bucketsOf } from '../../../src/lib/collections/bucket-map.ts';
import { joined } from '../../../src/lib/collections/from-values.ts';

const RENEW_AFTER_MS = 30 * 24 * 3_600_000;
/** Keeps the handshake small. */
const DEEP_NAMES_MAX = 100;

export type DomainCertificateOptions = {
  /** Decrypts a sealed value. Returns null until the data key arrives. */
  readonly open: (name: string, sealed: Uint8Array) => string | null;
  readonly issue: (authority: TlsPair, names: readonly string[]) => Promise<TlsPair>;
};

/**
 * This peer's certificate for the cluster domain. With a private authority, each peer issues and renews its own, so it
 * needs neither the internet nor another peer.
 */
export class DomainCertificate {
  readonly #options: DomainCertificateOptions;
  #made: { readonly from: string; readonly at: number; readonly pair: NamedPair } | null = null;

  constructor(options: DomainCertificateOptions) {
    this.#options = options;
  }

  get current(): NamedPair | null {
    return this.#made?.pair ?? null;
  }

  /** Brings `current` up to date, unless a data key is missing. Calls must not overlap. */
  async update(view: View, now: number): Promise<void> {
    const { domain } = view.https;
    const source = pairInUse(view.https);
    if (domain === null || source === null) {
      this.#made = null;
      return;
    }
    const names = domain.authority === null ? [`*.${domain.name}`] : namesUnder(domain.name, view);
    const from = [source.cert, ...names].join();
    const made = this.#made;
    // After the clock was set back, the certificate may not be valid yet.
    if (made?.from === from && now >= made.at && now < made.at + RENEW_AFTER_MS) return;
    const key = this.#options.open(HTTPS_KEY_NAME, source.key);
    if (key === null) return;
    const opened = { cert: source.cert, key };
    const pair = domain.authority === null ? opened : await this.#options.issue(opened, names);
    this.#made = { from, at: now, pair: { ...pair, names } };
  }
}

/** A wildcard covers one label, so deeper custom domains are listed too. */
function namesUnder(domain: string, view: View): readonly string[] {
  const deep = joined(bucketsOf(view.domains).map((bucket) => deepNames(domain, bucket)));
  return [domain, `*.${domain}`, ...deep.toSorted().slice(0, DEEP_NAMES_MAX)];
}

const known = new WeakMap<object, { readonly domain: string; readonly names: readonly string[] }>();

function deepNames(domain: string, bucket: View['domains']): readonly string[] {
  const found = known.get(bucket);
  if (found?.domain === domain) return found.names;
  const wildcard = `*.${domain}`;
  const names = [...bucket.keys()].filter(
    (name) => name.endsWith(`.${domain}`) && name !== wildcard && !coversName(wildcard, name),
  );
  known.set(bucket, { domain, names });
  return names;
}
