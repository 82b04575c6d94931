/*
 * Without AES instructions, as on a Raspberry Pi 3 or 4, ChaCha20 is several times as fast as AES. With them, AES is
 * faster. So such a host lists ChaCha20 first and insists on its order, and any other server follows its client's order.
 * Only the order changes, so every client still finds its cipher.
 */
import { readFileSync } from 'node:fs';
import { DEFAULT_CIPHERS } from 'node:tls';

export type CipherOptions = { readonly ciphers: string; readonly honorCipherOrder: boolean };

const CHACHA20 = [
  'TLS_CHACHA20_POLY1305_SHA256',
  'ECDHE-ECDSA-CHACHA20-POLY1305',
  'ECDHE-RSA-CHACHA20-POLY1305',
];

let own: CipherOptions | undefined;

/** This host's options for any TLS context, of a client or a server. */
export function cipherOptions(): CipherOptions {
  return (own ??= cipherOptionsFor(readCpuInfo()));
}

/** @param cpuInfo the text of /proc/cpuinfo, which lists `flags` on x64 and `Features` on arm64 */
export function cipherOptionsFor(cpuInfo: string): CipherOptions {
  const features = /^(?:flags|Features)\s*:(.*)$/m.exec(cpuInfo)?.[1]?.split(' ');
  if (features === undefined || features.includes('aes'))
    return { ciphers: DEFAULT_CIPHERS, honorCipherOrder: false };
  const ciphers = new Set([...CHACHA20, ...DEFAULT_CIPHERS.split(':')]);
  return { ciphers: [...ciphers].join(':'), honorCipherOrder: true };
}

function readCpuInfo(): string {
  try {
    return readFileSync('/proc/cpuinfo', 'latin1');
  } catch {
    return ''; // The CLI also runs on systems without /proc, which have AES instructions.
  }
}
