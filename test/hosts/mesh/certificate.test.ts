import { randomBytes, X509Certificate } from 'node:crypto';
import { expect, test } from 'vitest';
import { makeCertificate, peerOfCertificate } from '../../../agent/hosts/mesh/certificate.ts';
import { identityFromSeed } from '../../../agent/hosts/mesh/identity.ts';

const someone = () => identityFromSeed(randomBytes(32));

test('a certificate identifies the peer that created it', async () => {
  const identity = await someone();
  const { cert } = await makeCertificate(identity);
  expect(peerOfCertificate(new X509Certificate(cert))).toBe(identity.self);
});

test('rejects a certificate that was not signed by the peer it names', async () => {
  const [victim, thief] = [await someone(), await someone()];
  const { cert } = await makeCertificate({ ...thief, self: victim.self });
  expect(peerOfCertificate(new X509Certificate(cert))).toBeNull();
});

test('rejects a tampered certificate', async () => {
  const { raw } = new X509Certificate((await makeCertificate(await someone())).cert);
  const changed = Buffer.from(raw);
  // Its last byte belongs to the certificate's own signature.
  changed[changed.length - 1] = (changed.at(-1) ?? 0) ^ 1;
  expect(peerOfCertificate(new X509Certificate(changed))).toBeNull();
});
