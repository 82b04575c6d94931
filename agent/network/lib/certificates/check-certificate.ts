import { X509Certificate } from 'node:crypto';
import { createSecureContext, rootCertificates } from 'node:tls';
import { PlatformError } from '../../../../src/errors.ts';
import type { CertFacts } from '../../../../src/ledger/domains/cert-types.ts';
import { checkCertificate } from '../../../../src/api/certificates/certificate.ts';

/** A validated certificate that routers can serve. */
export type GoodCertificate = {
  readonly chainPem: string;
  readonly keyPem: string;
  readonly facts: CertFacts;
};

/**
 * Validates a certificate and its key. Also loads them into OpenSSL, to ensure that every router can.
 * @throws PlatformError `invalid_params`, with a message for the user who supplied the files
 */
export function mustBeGood(chainText: string, keyText: string): GoodCertificate {
  const { chain, chainPem, keyPem, facts } = checkCertificate(chainText, keyText, Date.now());
  try {
    createSecureContext({ cert: chainPem, key: keyPem, minVersion: 'TLSv1.2' });
  } catch (cause) {
    const reason = cause instanceof Error && 'reason' in cause ? String(cause.reason) : 'OpenSSL rejected it';
    throw new PlatformError('invalid_params', `Cannot use this certificate: ${reason}`, { cause });
  }
  return { chainPem, keyPem, facts: { ...facts, trusted: isTrusted(chain) } };
}

/** Whether the last certificate in the chain is a publicly trusted root or was issued by one. */
function isTrusted(chain: readonly X509Certificate[]): boolean {
  const last = chain.at(-1);
  if (last === undefined) return false;
  return rootCertificates.some((pem) => {
    const root = new X509Certificate(pem);
    return last.checkIssued(root) && last.verify(root.publicKey);
  });
}
