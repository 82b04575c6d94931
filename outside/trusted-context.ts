import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { createSecureContext, getCACertificates, type SecureContext } from 'node:tls';
import { cipherOptions } from './ciphers.ts';

/** Parsing hundreds of certificates for each connection is slow. Only a few servers bring a CA. */
const CONTEXTS_MAX = 8;
const CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;

const contexts = new Map<string | null, SecureContext>();
let cas: readonly string[] | null = null;

/** Node's bundled CAs, the host's (or SSL_CERT_FILE and SSL_CERT_DIR) and NODE_EXTRA_CA_CERTS, as PEM. Read once. */
export function trustedCas(): readonly string[] {
  cas ??= [...new Set([...getCACertificates('default'), ...getCACertificates('system'), ...listedCas()])];
  return cas;
}

/** @param ca more certificates to trust, as PEM */
export function trustedContext(ca: string | null = null): SecureContext {
  const context =
    contexts.get(ca) ??
    createSecureContext({ ca: [...trustedCas(), ...(ca === null ? [] : [ca])], ...cipherOptions() });
  if (!contexts.has(ca) && contexts.size >= CONTEXTS_MAX) contexts.clear();
  contexts.set(ca, context);
  return context;
}

/** The certificates in a PEM file, without any keys. A file that cannot be read has none, as for OpenSSL. */
export function certificatesIn(path: string): readonly string[] {
  try {
    return readFileSync(path, 'latin1').match(CERTIFICATE) ?? [];
  } catch {
    return [];
  }
}

/** OpenSSL's reason for rejecting a certificate, or null for other errors. */
export function certificateProblem(error: unknown): string | null {
  if (!(error instanceof Error) || !('code' in error) || typeof error.code !== 'string') return null;
  const isCertificates = /CERT|^UNABLE_TO|ISSUER|CRL|HOSTNAME_MISMATCH|CHAIN/.test(error.code);
  // Drop Node's advice to enable the system CAs, which are already trusted.
  const [reason = ''] = error.message.split('; if the root CA');
  return isCertificates ? reason.replaceAll('"', "'").slice(0, 200) : null;
}

/** OpenSSL takes a list of folders in SSL_CERT_DIR, but Node takes only one. */
function listedCas(): readonly string[] {
  const folders = (process.env['SSL_CERT_DIR'] ?? '').split(':');
  return (folders.length > 1 ? folders : []).flatMap((folder) => {
    try {
      return readdirSync(folder).flatMap((name) => certificatesIn(join(folder, name)));
    } catch {
      return []; // OpenSSL skips a missing folder too.
    }
  });
}
