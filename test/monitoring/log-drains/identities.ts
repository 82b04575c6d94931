import { getCACertificates, setDefaultCACertificates } from 'node:tls';
import { createClusterCa, issueLeaf } from '../../../agent/api/ca.ts';
import type { TlsIdentity } from './receivers.ts';

/** Issues a certificate from a new CA and makes this process trust that CA. */
export async function trustedIdentity(): Promise<TlsIdentity> {
  const ca = await createClusterCa();
  setDefaultCACertificates([...getCACertificates('default'), ca.certPem]);
  const { certPem: cert, keyPem: key } = await issueLeaf(ca, []);
  return { cert, key };
}

/** Issues a certificate from an untrusted CA. */
export async function unknownIdentity(): Promise<TlsIdentity> {
  const { certPem: cert, keyPem: key } = await issueLeaf(await createClusterCa(), []);
  return { cert, key };
}
