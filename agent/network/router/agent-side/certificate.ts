import { X509Certificate, createPublicKey, type KeyObject } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { replaceFile } from '../../../../outside/replace.ts';
import { certificatePath, rawKeyOf, readPeerKey } from '../links/identity.ts';

/**
 * Ensures that the router has a self-signed certificate for this peer's key. The agent creates it because the X.509
 * library would take a third of the router's memory.
 */
export async function ensureCertificate(dir: string): Promise<void> {
  const privateKey = readPeerKey(dir);
  const path = certificatePath(dir);
  if (await isFor(path, privateKey)) return;
  await replaceFile(path, await selfSign(privateKey));
}

async function isFor(path: string, privateKey: KeyObject): Promise<boolean> {
  try {
    const certificate = new X509Certificate(await readFile(path));
    return rawKeyOf(certificate) !== null && certificate.checkPrivateKey(privateKey);
  } catch {
    return false; // Missing or corrupt, so create a new one.
  }
}

/** Names and dates are never checked. Each router compares the raw key with the member list. */
async function selfSign(privateKey: KeyObject): Promise<string> {
  await import('reflect-metadata');
  const { X509CertificateGenerator } = await import('@peculiar/x509');
  const algorithm = { name: 'Ed25519' };
  const pkcs8 = privateKey.export({ format: 'der', type: 'pkcs8' });
  const spki = createPublicKey(privateKey).export({ format: 'der', type: 'spki' });
  // Pass Node's WebCrypto explicitly, because libp2p's TLS module changes the library's default provider.
  const certificate = await X509CertificateGenerator.createSelfSigned(
    {
      serialNumber: '01',
      name: 'CN=kith-peer',
      notBefore: new Date('2020-01-01T00:00:00Z'),
      notAfter: new Date('9999-12-31T23:59:59Z'),
      signingAlgorithm: algorithm,
      keys: {
        privateKey: await crypto.subtle.importKey('pkcs8', pkcs8, algorithm, false, ['sign']),
        publicKey: await crypto.subtle.importKey('spki', spki, algorithm, true, ['verify']),
      },
    },
    crypto,
  );
  return certificate.toString('pem');
}
