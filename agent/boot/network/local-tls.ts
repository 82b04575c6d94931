/*
 * Certificates for devices that trust the local root (`agent/api/ca.ts`). Such a device rejects a certificate that also has
 * a public name or address, so a connection to a local name gets one with only local names.
 */
import { isIP } from 'node:net';
import { hostname } from 'node:os';
import { liveApps } from '../../../src/api/app.ts';
import { CA_KEY_NAME } from '../../../src/ledger/authorities/authority-types.ts';
import { portNames } from '../../../src/ledger/traffic/web-ports-of.ts';
import type { View } from '../../../src/ledger/view.ts';
import { DASHBOARD_NAME } from '../../../src/lib/names/local-name.ts';
import { isUnderLocalRoot, LOCAL_ROOT_DOMAINS } from '../../../src/lib/names/local-root-names.ts';
import type { CertTable, TlsPair } from '../../../src/network/routing/choose-certificate.ts';
import { issueLeaf, issueSteadyLeaf, localRootOf, steadyPeriod, type PemPair } from '../../api/ca.ts';
import type { AgentConfig } from '../config/config.ts';
import { keyIdOf } from '../../../src/ledger/key-id.ts';
import type { DataKeys } from '../../hosts/keys/data-keys.ts';
import type { OwnAddresses } from './own-addresses.ts';

type Parts = {
  readonly view: () => View;
  readonly keys: Pick<DataKeys, 'has' | 'open'>;
  readonly own: Pick<OwnAddresses, 'names' | 'floating'>;
  readonly config: Pick<AgentConfig, 'advertise' | 'domain'>;
};

/** What one CA has issued in one period. */
type Issued = {
  readonly ca: PemPair;
  readonly period: number;
  readonly byNames: Map<string, TlsPair>;
  root?: string;
};

export class LocalTls {
  readonly #parts: Parts;
  /** A client that calls a forwarded public address arrives at a private one, and names no server. */
  readonly #mayBeForwarded: boolean;
  readonly #avahiNames: readonly string[];
  #issued: Issued | null = null;

  constructor(parts: Parts, host = hostname()) {
    const label = /^[a-z\d][a-z\d-]{0,62}(?=\.|$)/.exec(host.toLowerCase());
    this.#avahiNames = label === null ? [] : [`${label[0]}.local`];
    this.#parts = parts;
    this.#mayBeForwarded = parts.config.advertise.some(
      (one) => one !== 'auto' && isIP(one.host) !== 0 && !isUnderLocalRoot(one.host),
    );
  }

  /** As PEM. Null until the CA's key is available. */
  root(): string | null {
    const issued = this.#current();
    return issued && (issued.root ??= localRootOf(issued.ca));
  }

  /**
   * @param called the server's name, or else the address at which the client arrived
   * @returns null if the client needs the certificate with all of the host's names
   */
  forApi(called: string): TlsPair | null {
    const name = called.toLowerCase();
    const isAddress = isIP(name) !== 0;
    const issued = this.#current();
    if (issued === null || !isUnderLocalRoot(name) || (isAddress && this.#mayBeForwarded)) return null;
    const { own } = this.#parts;
    // These move between hosts, and a browser warns again when a certificate changes.
    if (name === DASHBOARD_NAME || own.floating.includes(name)) return steadyPair(issued, [name]);
    const names = [...own.names, ...this.#avahiNames];
    const isOwn = isAddress || name === 'localhost' || names.includes(name);
    return isOwn ? steadyPair(issued, names.filter(isUnderLocalRoot)) : null;
  }

  async forRouter({ isIssuing }: Pick<CertTable, 'isIssuing'>): Promise<Readonly<Record<string, TlsPair>>> {
    const { view, config } = this.#parts;
    const issued = this.#current();
    if (issued === null) return {};
    const shared = [DASHBOARD_NAME, ...view().addresses.keys()].filter(isUnderLocalRoot);
    const pairs = Object.fromEntries(shared.map((name) => [name, steadyPair(issued, [name])]));
    // Only `--domain` puts another name into an app's usual certificate.
    if (config.domain === null || isUnderLocalRoot(config.domain) || isIssuing === true) return pairs;
    for (const label of liveApps(view()).flatMap((app) => [app.name, ...portNames(app)])) {
      const names = LOCAL_ROOT_DOMAINS.map((domain) => `${label}.${domain}`);
      const pair = issued.byNames.get(names.join()) ?? keep(issued, names, await issueLeaf(issued.ca, names));
      for (const name of names) pairs[name] ??= pair;
    }
    return pairs;
  }

  #current(): Issued | null {
    const { view, keys } = this.#parts;
    const { ca } = view();
    const period = steadyPeriod(Date.now());
    if (this.#issued?.period === period && this.#issued.ca.certPem === ca?.cert) return this.#issued;
    if (ca === null || !keys.has(keyIdOf(ca.key) ?? '')) return null;
    const keyPem = keys.open('cluster', CA_KEY_NAME, ca.key);
    this.#issued = { ca: { certPem: ca.cert, keyPem }, period, byNames: new Map() };
    return this.#issued;
  }
}

function steadyPair(issued: Issued, names: readonly string[]): TlsPair {
  return (
    issued.byNames.get(names.join()) ??
    keep(issued, names, issueSteadyLeaf(issued.ca, [DASHBOARD_NAME, ...names], issued.period))
  );
}

function keep({ ca, byNames }: Issued, names: readonly string[], leaf: PemPair): TlsPair {
  // `kith login` takes the CA that it pins from the chain.
  const pair = { key: leaf.keyPem, cert: `${leaf.certPem}\n${ca.certPem}` };
  byNames.set(names.join(), pair);
  return pair;
}
