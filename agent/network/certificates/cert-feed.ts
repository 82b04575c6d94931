import type { Logger } from 'pino';
import type { AppId, CertId } from '../../../src/ids.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import { digest } from '../../../src/ledger/codec.ts';
import type { Cert } from '../../../src/ledger/domains/cert-types.ts';
import type { View } from '../../../src/ledger/view.ts';
import type { CertTable, ServedCert, TlsPair } from '../../../src/network/routing/choose-certificate.ts';
import { certKeyName } from '../lib/certificates/cert-key-name.ts';
import { DASHBOARD_NAME } from '../../../src/lib/names/local-name.ts';
import { fromValues } from '../../../src/lib/collections/from-values.ts';
import { remembered } from '../../../src/lib/collections/remembered.ts';
import { isMadeFrom } from '../../../src/peer/work.ts';
import { otherPorts, portNames } from '../../../src/ledger/traffic/web-ports-of.ts';

/** A new router holds all handshakes until its first table. Issuing for more apps than this is a noticeable wait on a slow host. */
const AWAITED_APPS_MAX = 50;

/** The domains that have a certificate assigned. */
const assignedDomains = fromValues(
  remembered(({ id: app, destroyed, certs, domains }: App) =>
    destroyed || certs.size === 0
      ? []
      : [...domains.values()].flatMap(({ hostname, cert }) =>
          cert === null ? [] : [{ app, hostname, cert }],
        ),
  ),
);

/** Fingerprints the parts of each live app that affect the table. */
const marksOfApps = fromValues(
  remembered(({ id, name, destroyed, certs, routing }: App) => {
    if (destroyed) return [];
    const pairs = [...certs.values()].map((cert) => [cert.id, digest(cert.chain), digest(cert.key)]);
    return [digest(JSON.stringify([id, name, pairs, otherPorts(routing)]))];
  }),
);

/** See `Leaves` in agent/boot/network/leaf-keeper.ts. Another object has other certificates. */
export type Issuer = {
  keep(use: string, wanted: Readonly<Record<string, readonly string[]>>): Promise<Record<string, TlsPair>>;
};

export type CertFeedOptions = {
  /** Decrypts a sealed value. Throws until the data key arrives. */
  readonly open: (app: AppId, name: string, sealed: Uint8Array) => string;
  readonly send: (table: CertTable) => void;
  /** `APP.<suffix>` serves the app named APP. */
  readonly suffixes: readonly string[];
  readonly log: Logger;
};

/**
 * Sends the router its certificates: the ledger's, with decrypted keys, and cluster-issued ones for all other
 * hostnames.
 */
export class CertFeed {
  readonly #options: CertFeedOptions;
  /** The inputs to the last table sent. Null before the first. */
  #made: readonly unknown[] | null = null;
  /** How many private keys in that table could not be decrypted yet. */
  #unopened = 0;

  constructor(options: CertFeedOptions) {
    this.#options = options;
  }

  /**
   * Sends a table if it has changed. Calls must not overlap.
   * @param issuer null until the CA's key is available. Nothing is sent
   * until then, so a router that outlived the previous agent keeps its certificates.
   */
  async update(view: View, issuer: Issuer | null): Promise<void> {
    if (issuer === null) return;
    const { send } = this.#options;
    const ofDomains = domainsWithCert(view);
    const addresses = [...view.addresses.keys()];
    const made = [issuer, JSON.stringify(ofDomains), addresses.join()].concat(marksOfApps(view.apps));
    const isSame = this.#made !== null && isMadeFrom(this.#made, made);
    if (isSame && this.#unopened === 0) return;
    const apps = [...view.apps.values()].filter(({ destroyed }) => !destroyed);
    const { certs, unopened } = this.#certsOf(apps);
    if (isSame && unopened === this.#unopened) return;
    if (this.#made === null && apps.length > AWAITED_APPS_MAX)
      send({ certs, ofDomains, ...(await this.#own([], issuer, addresses)), isIssuing: true });
    send({ certs, ofDomains, ...(await this.#own(apps, issuer, addresses)) });
    this.#made = made;
    this.#unopened = unopened;
  }

  /**
   * Each app gets a separate certificate: clients reject a wildcard directly below a top-level domain (`*.localhost`),
   * and a shared one would reveal every app's name. A client that calls a floating address gets the fallback.
   */
  async #own(
    apps: readonly App[],
    issuer: Issuer,
    addresses: readonly string[],
  ): Promise<Pick<CertTable, 'ofApps' | 'fallback'>> {
    const { suffixes } = this.#options;
    const namesOf = (app: App): readonly string[] =>
      [app.name, ...portNames(app)].flatMap((label) => suffixes.map((suffix) => `${label}.${suffix}`));
    const { fallback = null, ...ofApps } = await issuer.keep('router', {
      fallback: [...suffixes.flatMap((suffix) => [suffix, `*.${suffix}`]), DASHBOARD_NAME, ...addresses],
      ...Object.fromEntries(apps.map((app) => [app.id, namesOf(app)])),
    });
    return { ofApps, fallback };
  }

  #certsOf(apps: readonly App[]): { readonly certs: Record<CertId, ServedCert>; readonly unopened: number } {
    const certs: Record<CertId, ServedCert> = {};
    let unopened = 0;
    for (const app of apps) {
      for (const cert of [...app.certs.values()].sort((a, b) => b.facts.expiresAt - a.facts.expiresAt)) {
        const key = this.#keyOf(app.id, cert);
        if (key === null) unopened += 1;
        certs[cert.id] = {
          app: app.id,
          names: cert.facts.names,
          expiresAt: cert.facts.expiresAt,
          cert: cert.chain,
          key,
        };
      }
    }
    return { certs, unopened };
  }

  #keyOf(app: AppId, cert: Cert): TlsPair['key'] | null {
    try {
      return this.#options.open(app, certKeyName(cert.id), cert.key);
    } catch (err) {
      this.#options.log.debug({ app, cert: cert.id, err }, 'cannot decrypt a certificate key yet');
      return null;
    }
  }
}

/** Maps hostnames to certificates. If two apps added a domain during a partition, only its holder counts. */
function domainsWithCert(view: View): Record<string, CertId> {
  const ofDomains: Record<string, CertId> = {};
  for (const { app, hostname, cert } of assignedDomains(view.apps))
    if (view.domains.get(hostname) === app) ofDomains[hostname] = cert;
  return ofDomains;
}
