/* Verifies what `ssh-keygen -Y sign -n kith` writes with an Ed25519 key. OpenSSH calls the format SSHSIG. */
import { createHash, createPublicKey, verify } from 'node:crypto';
import { PlatformError } from '../../errors.ts';

/** An uploaded file, with the text of its `.sig`. The name is optional. */
export type SignedPackage = {
  readonly sha256: string;
  readonly signature: string;
  readonly name?: string | undefined;
};

/** Keeps a signature that the same key made for something else, such as a commit, from counting. */
export const SIGNATURE_NAMESPACE = 'kith';

const MAGIC = Buffer.from('SSHSIG');
const HEADER = Buffer.concat([MAGIC, Buffer.of(0, 0, 0, 1)]);
const ARMOR = /^-----BEGIN SSH SIGNATURE-----([A-Za-z0-9+/=\s]+)-----END SSH SIGNATURE-----$/;
/** The fixed start encodes the key's type and its length of 32 bytes. */
const PUBLIC_KEY = /^ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAI[A-P][A-Za-z0-9+/]{42}(?=(?: .*)?$)/;

/** @returns the line of a `.pub` file without its comment. The error never quotes the text, which may be a private key */
export function parseSigningKey(text: string): string {
  const key = PUBLIC_KEY.exec(text.trim())?.[0];
  if (key !== undefined) return key;
  throw new PlatformError('invalid_params', 'Expected one public key that begins with "ssh-ed25519"', {
    hint: 'Use the .pub file that `ssh-keygen -t ed25519` writes',
  });
}

/** As `ssh-keygen -l` prints it. */
export function keyFingerprint(key: string): string {
  return fingerprintOf(bytesOf(key));
}

/**
 * @param digestOf hashes the package with the algorithm that the signature names
 * @throws PlatformError unless `key` has signed exactly this package
 */
export async function mustBeSigned(
  key: string,
  { signature: armored, name }: SignedPackage,
  digestOf: (algorithm: string) => Promise<Buffer>,
): Promise<void> {
  const subject = name === undefined ? 'the package' : `"${name}"`;
  const refusal = (reason: string): PlatformError =>
    new PlatformError('invalid_params', `The signature of ${subject} ${reason}`, {
      hint: 'No host was changed. Download the package and its signature again, and check their source',
    });
  const bytes = Buffer.from(ARMOR.exec(armored.trim())?.[1] ?? '', 'base64');
  const [signer, namespace, , hash, wrapped] = splitFields(bytes.subarray(HEADER.length));
  const signature = wrapped === undefined ? undefined : splitFields(wrapped)[1];
  const algorithm = String(hash);
  const isKnown = HEADER.equals(bytes.subarray(0, HEADER.length)) && ['sha256', 'sha512'].includes(algorithm);
  if (!isKnown || signer === undefined || signature === undefined) throw refusal('is not an SSH signature');
  if (!signer.equals(bytesOf(key)))
    throw refusal(`is from the key ${fingerprintOf(signer)}, but the pinned key is ${keyFingerprint(key)}`);
  if (String(namespace) !== SIGNATURE_NAMESPACE)
    throw refusal(`was not made for the namespace "${SIGNATURE_NAMESPACE}"`);
  const fields = [SIGNATURE_NAMESPACE, '', algorithm].map((text) => Buffer.from(text));
  const signed = Buffer.concat([MAGIC, ...[...fields, await digestOf(algorithm)].map(withLength)]);
  const x = signer.subarray(-32).toString('base64url');
  const publicKey = createPublicKey({ format: 'jwk', key: { kty: 'OKP', crv: 'Ed25519', x } });
  if (!verify(null, signed, publicKey, signature)) throw refusal('does not match its content');
}

function bytesOf(key: string): Buffer {
  return Buffer.from(key.split(' ')[1] ?? '', 'base64');
}

function fingerprintOf(key: Buffer): string {
  return `SHA256:${createHash('sha256').update(key).digest('base64').replace(/=$/, '')}`;
}

/** SSH puts a 32-bit length before each field. A field that is cut short is left out. */
function splitFields(bytes: Buffer): readonly Buffer[] {
  const fields: Buffer[] = [];
  for (let at = 0; at + 4 <= bytes.length;) {
    const end = at + 4 + bytes.readUInt32BE(at);
    if (end <= bytes.length) fields.push(bytes.subarray(at + 4, end));
    at = end;
  }
  return fields;
}

function withLength(field: Buffer): Buffer {
  const length = Buffer.alloc(4);
  length.writeUInt32BE(field.length);
  return Buffer.concat([length, field]);
}
