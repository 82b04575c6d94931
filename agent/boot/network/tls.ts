import { isDeepStrictEqual } from 'node:util';
import { pairInUse } from '../../../src/ledger/https/cluster-domain.ts';
import type { View } from '../../../src/ledger/view.ts';
import { DASHBOARD_NAME } from '../../../src/lib/names/local-name.ts';
import type { CertTable, NamedPair, TlsPair } from '../../../src/network/routing/choose-certificate.ts';
import { namesUnder } from '../../network/certificates/names-under.ts';
import type { AgentContext } from '../context.ts';
import type { HostServices } from '../host-services.ts';
import { CHECK_LEAVES_MS, leafKeeper, type Leaves } from './leaf-keeper.ts';
import { LocalTls } from './local-tls.ts';

type Tls = {
  readonly leaves: () => Leaves | null;
  readonly localRoot: () => string | null;
  readonly forApi: (called: string) => TlsPair | null;
  /** Sends the router this table, together with the cluster domain's and the local certificates. */
  readonly send: (table: CertTable) => void;
};

/** Keeps the API and the router supplied with certificates. While a data key is missing, the former ones serve. */
export function openTls(agent: AgentContext & HostServices): Tls {
  const { own, config, view, keys, router, chores } = agent;
  const [leaves, domainLeaves] = [leafKeeper(agent, 'cluster'), leafKeeper(agent, 'domain')];
  const local = new LocalTls({ ...agent, leaves });
  const fixedNames = [
    DASHBOARD_NAME,
    ...(config.domain === null ? [] : [config.domain, `*.${config.domain}`]),
  ];
  let ofHost: TlsPair | null = null;
  let ofCluster: NamedPair | null = null;
  let table: CertTable | null = null;
  let sent: CertTable | null = null;
  const sendWith = async (base: CertTable): Promise<void> => {
    const next = { ...base, ofCluster, local: await local.forRouter(base) };
    if (!isDeepStrictEqual(next, sent)) router.setCerts(next);
    sent = next;
  };
  const chore = chores.keep({
    name: 'issue certificates',
    watch: () => [view().ca, view().https, view().domains, keys.count, own.names, own.floating],
    everyMs: CHECK_LEAVES_MS,
    retry: { firstMs: 1_000, maxMs: CHECK_LEAVES_MS },
    async run() {
      try {
        const api = [...own.names, ...own.floating, ...fixedNames];
        ofHost = (await leaves()?.keep('api', { api }))?.['api'] ?? ofHost;
        if (pairInUse(view().https) === null) ofCluster = null;
        ofCluster = (await domainPair(view(), domainLeaves())) ?? ofCluster;
      } finally {
        if (table !== null) await sendWith(table);
      }
    },
  });
  return {
    leaves,
    localRoot: () => local.root(),
    forApi(called) {
      // Clients that trust only the cluster's CA may use a host's own name under the domain.
      const isDashboard = called.toLowerCase() === `kith.${view().https.domain?.name}`;
      return (isDashboard ? ofCluster : null) ?? local.forApi(called) ?? ofHost;
    },
    send(next) {
      table = next;
      chore.wake();
    },
  };
}

async function domainPair(view: View, leaves: Leaves | null): Promise<NamedPair | null> {
  const { domain } = view.https;
  if (domain === null || leaves === null) return null;
  // Without a private authority, the ledger's pair is a public wildcard.
  if (domain.authority === null)
    return { cert: leaves.ca.certPem, key: leaves.ca.keyPem, names: [`*.${domain.name}`] };
  const names = namesUnder(domain.name, view);
  const { pair } = await leaves.keep('domain', { pair: names });
  return pair === undefined ? null : { ...pair, names };
}
