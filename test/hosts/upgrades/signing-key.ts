import { hash } from 'node:crypto';
import { publicKeyOf } from '../../../src/ledger/signing.ts';
import { testSigner } from '../../ledger/builders.ts';

function fields(...values: readonly (string | Uint8Array)[]): Buffer {
  return Buffer.concat(values.flatMap((value) => [Buffer.of(0, 0, 0, value.length), Buffer.from(value)]));
}

/** The nth key for releases. It signs as `ssh-keygen -Y sign` does, which a fresh machine lacks. */
export function signingKey(n: number) {
  const signer = testSigner(n);
  const blob = fields('ssh-ed25519', publicKeyOf(signer.peer));
  const sign = (content: Buffer, namespace = 'kith', algorithm = 'sha512'): string => {
    const signed = Buffer.concat([
      Buffer.from('SSHSIG'),
      fields(namespace, '', algorithm, hash(algorithm, content, 'buffer')),
    ]);
    const body = fields(blob, namespace, '', algorithm, fields('ssh-ed25519', signer.sign(signed)));
    const text = Buffer.concat([Buffer.from('SSHSIG'), Buffer.of(0, 0, 0, 1), body]).toString('base64');
    return `-----BEGIN SSH SIGNATURE-----\n${text}\n-----END SSH SIGNATURE-----`;
  };
  return { key: `ssh-ed25519 ${blob.toString('base64')}`, sign };
}
