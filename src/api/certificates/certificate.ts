import { createPrivateKey, X509Certificate, type KeyObject } from 'node:crypto';
import { PlatformError } from '../../errors.ts';
import type { CertFacts } from '../../ledger/domains/cert-types.ts';

/** A validated certificate, ready to store. Text outside the PEM blocks is removed. */
export type CheckedCertificate = {
  /** The leaf certificate first, then its issuer, and so on. */
  readonly chain: readonly X509Certificate[];
  readonly chainPem: string;
  readonly keyPem: string;
  readonly facts: Omit<CertFacts, 'trusted'>;
};

const PEM_BLOCK = /-----BEGIN ([A-Z0-9 ]+)-----[\s\S]*?-----END \1-----/g;
const NAME_PATTERN =
  /^(?:\*\.)?(?:[a-z0-9_](?:[a-z0-9_-]{0,61}[a-z0-9_])?\.)*[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?$/;
const CHAIN_LENGTH_MAX = 10;
const BLOCKS_MAX = 50;
/** The minimum at OpenSSL's default security level. */
const RSA_BITS_MIN = 2_048;
/** An 8,192-bit key limits a core to a few dozen handshakes per second, and all apps share the router. */
const RSA_BITS_MAX = 4_096;
const PLAIN_KEY_HINT = 'Remove its passphrase first: openssl pkey -in KEY -out PLAIN_KEY';

/**
 * Parses a certificate chain and a private key, and checks that they match.
 * @param now wall-clock ms
 * @throws PlatformError `invalid_params`, with a message for the user that never quotes the key
 */
export function checkCertificate(chainText: string, keyText: string, now: number): CheckedCertificate {
  const chain = readChain(chainText);
  const { key, keyPem } = readKey(keyText);
  const [leaf] = chain;
  if (leaf === undefined) throw refused('the chain is empty');
  mustBelong(chain, key);
  mustFollow(chain);
  const names = namesOf(leaf);
  if (names.length === 0) throw refused(`"${lineOf(leaf.subject)}" does not cover any hostname`);
  const [startsAt, expiresAt] = [leaf.validFromDate.getTime(), leaf.validToDate.getTime()];
  if (expiresAt <= now) throw refused(`it expired at ${leaf.validToDate.toISOString()}`);
  const [issuer, subject] = [lineOf(leaf.issuer), lineOf(leaf.subject)];
  return {
    chain,
    chainPem: chain.map((each) => each.toString()).join(''),
    keyPem,
    facts: { names, startsAt, expiresAt, issuer, subject },
  };
}

function readChain(text: string): readonly X509Certificate[] {
  const blocks = blocksOf(text);
  if (blocks.some(({ label }) => label.endsWith('PRIVATE KEY'))) {
    throw refused(
      'a private key is among the certificates',
      'Pass the key separately, after the certificate',
    );
  }
  const wrong = blocks.find(({ label }) => label !== 'CERTIFICATE' && label !== 'X509 CERTIFICATE');
  if (wrong !== undefined) throw refused(`found a "${wrong.label}" among the certificates`);
  if (blocks.length === 0) {
    throw refused('found no PEM certificate', 'A certificate begins with -----BEGIN CERTIFICATE-----');
  }
  if (blocks.length > CHAIN_LENGTH_MAX)
    throw refused(`its chain has more than ${CHAIN_LENGTH_MAX} certificates`);
  return blocks.map(({ pem }, i) => {
    try {
      return new X509Certificate(pem.replaceAll('X509 CERTIFICATE', 'CERTIFICATE'));
    } catch (cause) {
      throw refused(`certificate ${i + 1} of ${blocks.length} is damaged`, undefined, cause);
    }
  });
}

function readKey(text: string): { readonly key: KeyObject; readonly keyPem: string } {
  const blocks = blocksOf(text);
  const [found, another] = blocks.filter(({ label }) => label.endsWith('PRIVATE KEY'));
  if (found === undefined) {
    const what =
      blocks[0] === undefined
        ? 'found no PEM private key'
        : `found a "${blocks[0].label}", not a private key`;
    throw refused(what, 'The key begins with -----BEGIN PRIVATE KEY-----, or RSA or EC PRIVATE KEY');
  }
  if (another !== undefined) throw refused('found more than one private key');
  if (found.label.startsWith('ENCRYPTED') || /^Proc-Type:.*ENCRYPTED/m.test(found.pem)) {
    throw refused('the private key is encrypted', PLAIN_KEY_HINT);
  }
  let key: KeyObject;
  try {
    key = createPrivateKey(found.pem);
  } catch {
    // Omit the library's error, which might quote the key.
    throw refused('the private key is damaged');
  }
  const bits = key.asymmetricKeyDetails?.modulusLength;
  if (bits !== undefined && bits < RSA_BITS_MIN)
    throw refused(`its key has ${bits} bits, fewer than ${RSA_BITS_MIN}`);
  if (bits !== undefined && bits > RSA_BITS_MAX)
    throw refused(`its key has ${bits} bits, more than ${RSA_BITS_MAX}`);
  return { key, keyPem: key.export({ format: 'pem', type: 'pkcs8' }).toString() };
}

function mustBelong(chain: readonly X509Certificate[], key: KeyObject): void {
  const at = chain.findIndex((each) => each.checkPrivateKey(key));
  if (at === 0) return;
  if (at === -1) throw refused('the private key does not match the certificate');
  throw refused(
    `the private key matches certificate ${at + 1} of ${chain.length}, not the first`,
    "Put the app's certificate first, followed by its issuer",
  );
}

function mustFollow(chain: readonly X509Certificate[]): void {
  for (const [i, issuer] of chain.slice(1).entries()) {
    const issued = chain[i];
    if (issued === undefined || (issued.checkIssued(issuer) && issued.verify(issuer.publicKey))) continue;
    throw refused(
      `certificate ${i + 2} of ${chain.length} ("${lineOf(issuer.subject)}") did not issue the one before it`,
      `Certificate ${i + 1} was issued by "${lineOf(issued.issuer)}". Put that certificate next, or omit the rest of the chain`,
    );
  }
}

/** The hostnames a certificate covers: its DNS subject alternative names, or else its common name. */
function namesOf(leaf: X509Certificate): readonly string[] {
  const names = (leaf.subjectAltName ?? '')
    .split(', ')
    .flatMap((entry) => (entry.startsWith('DNS:') ? [entry.slice(4)] : []));
  const common = /^CN=(.+)$/m.exec(leaf.subject)?.[1];
  const all = names.length > 0 || common === undefined ? names : [common];
  return [...new Set(all.map((name) => name.toLowerCase()).filter((name) => NAME_PATTERN.test(name)))];
}

function blocksOf(text: string): readonly { readonly label: string; readonly pem: string }[] {
  // Bound the work: for each BEGIN line, the pattern may scan the whole text for a matching END.
  if (text.split('-----BEGIN ').length > BLOCKS_MAX + 1)
    throw refused(`it has more than ${BLOCKS_MAX} PEM blocks`);
  return [...text.replaceAll('\r\n', '\n').matchAll(PEM_BLOCK)].map(([pem, label = '']) => ({ label, pem }));
}

/** `/C=US/O=Example/CN=www.example.com`, as Heroku and OpenSSL write it. */
function lineOf(distinguishedName: string): string {
  return distinguishedName
    .split('\n')
    .map((part) => `/${part}`)
    .join('');
}

function refused(found: string, hint?: string, cause?: unknown): PlatformError {
  return new PlatformError('invalid_params', `Cannot use this certificate: ${found}`, { hint, cause });
}
