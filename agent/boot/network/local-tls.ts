/*
 * Certificates for devices that trust the local root (`agent/api/ca.ts`). Such a device rejects a certificate that also has
 * a public name or address, so a connection to a local name gets one with only local names.
 */
import { isIP } from 'node:net';
import { hostname } from 'node:os';
import { liveApps } from '../../../src/api/app.ts';
import { portNames } from '../../../src/ledger/traffic/web-ports-of.ts';
import type { View } from '../../../src/ledger/view.ts';
import { remembered } from '../../../src/lib/collections/remembered.ts';
import { DASHBOARD_NAME } from '../../../src/lib/names/local-name.ts';
import { isUnderLocalRoot, LOCAL_ROOT_DOMAINS } from '../../../src/lib/names/local-root-names.ts';
import type { CertTable, TlsPair } from '../../../src/network/routing/choose-certificate.ts';
import { localRootOf } from '../../api/ca.ts';
import type { AgentConfig } from '../config/config.ts';
import type { Leaves } from './leaf-keeper.ts';
import type { OwnAddresses } from './own-addresses.ts';

type Parts = {
  readonly view: () => View;
  readonly leaves: () => Leaves | null;
  readonly own: Pick<OwnAddresses, 'names' | 'floating'>;
  readonly config: Pick<AgentConfig, 'advertise' | 'domain'>;
};

const rootOf = remembered(localRootOf);

export class LocalTls {
  readonly #parts: Parts;
  /** A client that calls a forwarded public address arrives at a private one, and names no server. */
  readonly #mayBeForwarded: boolean;
  readonly #avahiNames: readonly string[];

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
    const issued = this.#parts.leaves();
    return issued && rootOf(issued.ca);
  }

  /**
   * @param called the server's name, or else the address at which the client arrived
   * @returns null if the client needs the certificate with all of the host's names
   */
  forApi(called: string): TlsPair | null {
    const name = called.toLowerCase();
    const isAddress = isIP(name) !== 0;
    const issued = this.#parts.leaves();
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
    const issued = this.#parts.leaves();
    if (issued === null) return {};
    const shared = [DASHBOARD_NAME, ...view().addresses.keys()].filter(isUnderLocalRoot);
    const pairs = Object.fromEntries(shared.map((name) => [name, steadyPair(issued, [name])]));
    // Only `--domain` puts another name into an app's usual certificate.
    if (config.domain === null || isUnderLocalRoot(config.domain) || isIssuing === true) return pairs;
    const wanted: Record<string, readonly string[]> = {};
    for (const label of liveApps(view()).flatMap((app) => [app.name, ...portNames(app)])) {
      const names = LOCAL_ROOT_DOMAINS.map((domain) => `${label}.${domain}`);
      for (const name of names) wanted[name] = names;
    }
    return { ...(await issued.keep('local names', wanted)), ...pairs };
  }
}

function steadyPair(leaves: Leaves, names: readonly string[]): TlsPair {
  return leaves.steady([DASHBOARD_NAME, ...names]);
}
