import { DASHBOARD_NAME } from '../../../src/lib/names/local-name.ts';
import type { TlsPair } from '../../../src/network/routing/choose-certificate.ts';
import { issueLeaf } from '../../api/ca.ts';
import { keyIdOf } from '../../../src/ledger/key-id.ts';
import { CA_KEY_NAME } from '../../../src/ledger/authorities/authority-types.ts';
import type { Issue } from '../../network/certificates/own-certificates.ts';
import type { AgentContext } from '../context.ts';

type Tls = {
  /** The API's certificate. */
  readonly current: () => TlsPair | null;
  /** Null until the CA's key is available. A new CA has a new function. */
  readonly issue: () => Issue | null;
};

/**
 * Manages the peer's server certificates. The cluster CA's key is sealed in the ledger, so each peer issues its own
 * certificates as soon as it can unseal that key.
 */
export function openTls({ own, config: { domain }, view, keys, chores }: AgentContext): Tls {
  let pair: TlsPair | null = null;
  let issuer: Issue | null = null;
  let caCert: string | null = null;
  const issue = (): Issue | null => {
    const { ca } = view();
    if (ca === null || ca.cert === caCert || !keys.has(keyIdOf(ca.key) ?? '')) return issuer;
    const authority = { certPem: ca.cert, keyPem: keys.open('cluster', CA_KEY_NAME, ca.key) };
    caCert = ca.cert;
    issuer = async (names) => {
      const leaf = await issueLeaf(authority, names);
      return { key: leaf.keyPem, cert: `${leaf.certPem}\n${ca.cert}` };
    };
    return issuer;
  };
  const ofDomain = domain === null ? [] : [domain, `*.${domain}`];
  chores.keep({
    name: 'issue certificate',
    watch: () => [issue(), own.names, own.floating],
    async run() {
      pair = (await issue()?.([...own.names, ...own.floating, DASHBOARD_NAME, ...ofDomain])) ?? null;
    },
  });
  return { current: () => pair, issue };
}
