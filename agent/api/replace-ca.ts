import type { LocalPeer } from '../../src/interfaces/local-peer.ts';
import { needsNewKey } from '../../src/ledger/authorities/authority-duties.ts';
import { CA_KEY_NAME } from '../../src/ledger/authorities/authority-types.ts';
import { successorMark } from '../../src/lib/names/successor-mark.ts';
import { BY_KITH } from '../lib/by-kith.ts';
import { sealPair } from '../network/lib/certificates/seal-pair.ts';
import { createClusterCa, createDomainCa } from './ca.ts';

type Peer = Pick<LocalPeer, 'view' | 'seal' | 'command'>;

/** Replaces the cluster's CA if a stolen host has its key. The old CA does not sign the new one: the thief could too. */
export async function replaceClusterCa(localPeer: Peer): Promise<void> {
  const view = localPeer.view();
  if (view.cluster === null || !needsNewKey(view, view.ca)) return;
  const { certPem, keyPem } = await createClusterCa(successorMark(view.cluster));
  const key = localPeer.seal('cluster', CA_KEY_NAME, keyPem);
  await localPeer.command({ type: 'ca.replace', cert: certPem, key }, BY_KITH);
}

/** Also replaces the authority of the cluster domain, even a disabled one, which would be used again. */
export async function replaceAuthorities(localPeer: Peer): Promise<void> {
  await replaceClusterCa(localPeer);
  const view = localPeer.view();
  const { domain } = view.https;
  if (domain === null || !needsNewKey(view, domain.authority)) return;
  const { certPem, keyPem } = await createDomainCa(domain.name);
  const authority = sealPair(localPeer, certPem, keyPem);
  await localPeer.command({ type: 'https.replace', name: domain.name, authority }, BY_KITH);
}
