import type { AppId } from '../../../src/ids.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import { DASHBOARD_NAME } from '../../../src/lib/names/local-name.ts';
import type { CertTable, TlsPair } from '../../../src/network/routing/choose-certificate.ts';
import { portNames } from '../../../src/ledger/traffic/web-ports-of.ts';

/** Issues a certificate for these hostnames from the cluster's CA. Another function means another CA. */
export type Issue = (names: readonly string[]) => Promise<TlsPair>;

/**
 * Cluster-issued certificates for the apps' default hostnames. Each app gets a separate one: clients reject a wildcard
 * directly below a top-level domain (`*.localhost`), and a shared certificate would reveal every app's name.
 */
export class OwnCertificates {
  readonly #suffixes: readonly string[];
  readonly #ofApps = new Map<AppId, { readonly names: string; readonly pair: TlsPair }>();
  #issue: Issue | null = null;
  #fallback: TlsPair | null = null;
  #addresses: readonly string[] = [];

  constructor(suffixes: readonly string[]) {
    this.#suffixes = suffixes;
  }

  /**
   * Issues certificates for new and renamed apps, and for all apps after the CA has changed.
   * @param addresses floating addresses. A client that connects to one names no server, and so gets the fallback
   */
  async follow(
    apps: readonly App[],
    issue: Issue,
    addresses: readonly string[],
  ): Promise<Pick<CertTable, 'ofApps' | 'fallback'>> {
    if (issue !== this.#issue) this.#ofApps.clear();
    if (issue !== this.#issue || addresses.join() !== this.#addresses.join()) this.#fallback = null;
    this.#issue = issue;
    this.#addresses = addresses;
    this.#fallback ??= await issue([
      ...this.#suffixes.flatMap((suffix) => [suffix, `*.${suffix}`]),
      DASHBOARD_NAME,
      ...addresses,
    ]);
    const live = new Set(apps.map(({ id }) => id));
    for (const id of this.#ofApps.keys()) if (!live.has(id)) this.#ofApps.delete(id);
    for (const { id, name, routing } of apps) {
      const labels = [name, ...portNames({ name, routing })];
      if (this.#ofApps.get(id)?.names === labels.join()) continue;
      const pair = await issue(
        labels.flatMap((label) => this.#suffixes.map((suffix) => `${label}.${suffix}`)),
      );
      this.#ofApps.set(id, { names: labels.join(), pair });
    }
    const ofApps = Object.fromEntries([...this.#ofApps].map(([id, { pair }]) => [id, pair]));
    return { ofApps, fallback: this.#fallback };
  }
}
