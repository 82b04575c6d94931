import { createSecureContext, getCACertificates, type SecureContext } from 'node:tls';

let trusted: SecureContext | null = null;

/**
 * A TLS context that trusts Node's bundled CAs, the host's CAs (from `update-ca-certificates` on Debian) and
 * NODE_EXTRA_CA_CERTS. It is cached because parsing hundreds of certificates for each connection is slow.
 */
export function trustedContext(): SecureContext {
  trusted ??= contextTrusting();
  return trusted;
}

/** Like `trustedContext`, with more CAs in PEM, and not cached. */
export function contextTrusting(...cas: readonly string[]): SecureContext {
  return createSecureContext({
    ca: [...new Set([...getCACertificates('default'), ...getCACertificates('system'), ...cas])],
  });
}

/** OpenSSL's reason for rejecting a certificate, or null for other errors. */
export function certificateProblem(error: unknown): string | null {
  if (!(error instanceof Error) || !('code' in error) || typeof error.code !== 'string') return null;
  const isCertificates = /CERT|^UNABLE_TO|ISSUER|CRL|HOSTNAME_MISMATCH|CHAIN/.test(error.code);
  // Drop Node's advice to enable the system CAs, which are already trusted.
  const [reason = ''] = error.message.split('; if the root CA');
  return isCertificates ? reason.replaceAll('"', "'").slice(0, 200) : null;
}
