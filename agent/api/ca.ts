/*
 * TLS certificates for the API. The cluster has one CA, whose key is sealed in the ledger. Each peer uses it to issue
 * its own certificate (`agent/boot/network/tls.ts`), so clients need to trust only the CA.
 *
 * That CA can sign for any name, so people's devices get a second one, which is limited to the cluster domain.
 */
import { randomBytes, webcrypto } from 'node:crypto';
// Must be loaded before the X.509 library, whose dependency injection needs it.
import 'reflect-metadata';
import * as x509 from '@peculiar/x509';
import { AsnConvert } from '@peculiar/asn1-schema';
import * as asn from '@peculiar/asn1-x509';
import { leafIssuer, type LeafIssuer, type PemPair } from './leaf-issuer.ts';

export type { PemPair };

// Every call passes Node's WebCrypto explicitly, because libp2p's TLS changes the library's default provider.
const ALGORITHM = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' } as const;
const DAY_MS = 24 * 3_600_000;
const CA_DAYS = 20 * 365;
// The longest validity that all common TLS clients accept. An agent issues a new certificate at every start.
const LEAF_DAYS = 800;
// Well within Apple's limit of 825 days (https://support.apple.com/103769).
const DOMAIN_LEAF_DAYS = 90;
// Backdate certificates to tolerate clock skew between peers.
const BACKDATED_MS = DAY_MS;

/** Parsing a CA is slow, and an agent issues a certificate for every app when it starts. */
const issuers = new WeakMap<PemPair, LeafIssuer>();

/** Creates the cluster's certificate authority, which `git` and the Heroku CLI are configured to trust. */
export function createClusterCa(): Promise<PemPair> {
  return createCa('Kith cluster CA', []);
}

/** Creates an authority that is valid only for TLS servers under `domain`, which has at most 64 characters. */
export function createDomainCa(domain: string): Promise<PemPair> {
  const onlyServers = new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage.serverAuth]);
  return createCa(`Kith ${domain.slice(0, 50)}`, [nameConstraints(domain), onlyServers]);
}

/** RFC 5280 4.2.1.10. IP addresses would be allowed unless excluded. */
function nameConstraints(domain: string): x509.Extension {
  const subtrees = (...names: readonly Partial<asn.GeneralName>[]): asn.GeneralSubtrees =>
    new asn.GeneralSubtrees(names.map((name) => new asn.GeneralSubtree({ base: new asn.GeneralName(name) })));
  const constraints = new asn.NameConstraints({
    permittedSubtrees: subtrees({ dNSName: domain }),
    excludedSubtrees: subtrees({ iPAddress: '0.0.0.0/0' }, { iPAddress: '::/0' }),
  });
  return new x509.Extension(asn.id_ce_nameConstraints, true, AsnConvert.serialize(constraints));
}

async function createCa(name: string, limits: readonly x509.Extension[]): Promise<PemPair> {
  const keys = await webcrypto.subtle.generateKey(ALGORITHM, true, ['sign', 'verify']);
  const cert = await x509.X509CertificateGenerator.createSelfSigned(
    {
      ...validity(CA_DAYS),
      serialNumber: serialNumber(),
      name: `CN=${name} ${randomBytes(4).toString('hex')}`,
      signingAlgorithm: ALGORITHM,
      keys,
      extensions: [
        new x509.BasicConstraintsExtension(true, 0, true),
        ...limits,
        new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign | x509.KeyUsageFlags.cRLSign, true),
        await x509.SubjectKeyIdentifierExtension.create(keys.publicKey, false, webcrypto),
      ],
    },
    webcrypto,
  );
  return { certPem: cert.toString('pem'), keyPem: await exportKey(keys.privateKey) };
}

/**
 * Issues a server certificate for a peer. It always covers loopback, the only address the Heroku CLI will use.
 * @param names hostnames and IP addresses, optionally prefixed with `DNS:` or `IP:`
 */
export function issueLeaf(ca: PemPair, names: readonly string[]): Promise<PemPair> {
  const bare = names.map((name) => name.replace(/^(DNS|IP):/, ''));
  return issue(ca, 'Kith peer', [...new Set(['127.0.0.1', '::1', 'localhost', ...bare])], LEAF_DAYS);
}

/** Issues a certificate for exactly these names. Some clients also apply name constraints to the common name. */
export function issueDomainLeaf(ca: PemPair, names: readonly string[]): Promise<PemPair> {
  // Clients match the alternative names. A common name holds only 64 characters (RFC 5280).
  return issue(ca, names.find(({ length }) => length <= 64) ?? 'Kith app', names, DOMAIN_LEAF_DAYS);
}

async function issue(
  ca: PemPair,
  commonName: string,
  names: readonly string[],
  days: number,
): Promise<PemPair> {
  const issuer = issuers.get(ca) ?? leafIssuer(ca);
  issuers.set(ca, issuer);
  return issuer({ ...validity(days), serialNumber: serialNumber(), commonName, names });
}

function validity(days: number): { notBefore: Date; notAfter: Date } {
  const now = Date.now();
  return { notBefore: new Date(now - BACKDATED_MS), notAfter: new Date(now + days * DAY_MS) };
}

/** A random 128-bit number. The top bit is 0 because serial numbers must be positive. */
function serialNumber(): string {
  const bytes = randomBytes(16);
  bytes[0] = ((bytes[0] ?? 0) & 0x7f) | 0x40;
  return bytes.toString('hex');
}

async function exportKey(key: webcrypto.CryptoKey): Promise<string> {
  return x509.PemConverter.encode(await webcrypto.subtle.exportKey('pkcs8', key), 'PRIVATE KEY');
}
