import { isDeepStrictEqual } from 'node:util';
import type { CertTable, NamedPair } from '../../../src/network/routing/choose-certificate.ts';
import { issueDomainLeaf } from '../../api/ca.ts';
import { DomainCertificate } from '../../network/certificates/domain-certificate.ts';
import { keyIdOf } from '../../../src/ledger/key-id.ts';
import type { AgentContext } from '../context.ts';
import type { HostServices } from '../host-services.ts';
import type { LocalTls } from './local-tls.ts';

/** Short, because a host without a battery sets its clock only after the start. */
const CHECK_EVERY_MS = 30_000;

export type DomainTls = {
  /** Null except for `kith.DOMAIN`. Clients that trust only the cluster's CA may use a host's own name under the domain. */
  readonly forApi: (serverName: string) => NamedPair | null;
  /** Sends the router this table, together with the cluster domain's and the local certificates. */
  readonly send: (table: CertTable) => void;
};

/** Keeps the API and the router supplied with the cluster domain's certificate. */
export function openDomainTls(
  { keys, view, router, chores }: AgentContext & HostServices,
  localTls: LocalTls,
): DomainTls {
  const certificate = new DomainCertificate({
    open: (name, sealed) => (keys.has(keyIdOf(sealed) ?? '') ? keys.open('cluster', name, sealed) : null),
    async issue({ cert, key }, names) {
      const leaf = await issueDomainLeaf({ certPem: cert, keyPem: key }, names);
      return { cert: leaf.certPem, key: leaf.keyPem };
    },
  });
  let table: CertTable | null = null;
  let sentTable: CertTable | null = null;
  let sent: Pick<CertTable, 'ofCluster' | 'local'> = {};
  const sendWith = async (base: CertTable): Promise<void> => {
    const added = { ofCluster: certificate.current, local: await localTls.forRouter(base) };
    if (base !== sentTable || !isDeepStrictEqual(added, sent)) router.setCerts({ ...base, ...added });
    [sentTable, sent] = [base, added];
  };
  const chore = chores.keep({
    name: 'update the domain certificate',
    watch: () => [view().https, view().domains, keys.count],
    everyMs: CHECK_EVERY_MS,
    retry: { firstMs: 1_000, maxMs: CHECK_EVERY_MS },
    async run() {
      try {
        await certificate.update(view(), Date.now());
      } finally {
        if (table !== null) await sendWith(table);
      }
    },
  });
  return {
    forApi: (serverName) =>
      serverName.toLowerCase() === `kith.${view().https.domain?.name}` ? certificate.current : null,
    send(next) {
      table = next;
      chore.wake();
    },
  };
}
