/* The head of a sealed value. `agent/hosts/keys/data-keys.ts` describes the whole. */
import type { Sealed } from './values.ts';

export const SEAL_VERSION = 1;
export const KEY_ID_BYTES = 8;
export const NONCE_BYTES = 12;
export const TAG_BYTES = 16;
export const HEAD_BYTES = 1 + KEY_ID_BYTES + NONCE_BYTES + TAG_BYTES;

/** The id of the key that sealed a value, or null if the format is unknown. */
export function keyIdOf(sealed: Sealed): string | null {
  if (sealed[0] !== SEAL_VERSION || sealed.length < HEAD_BYTES) return null;
  return Buffer.from(sealed.subarray(1, 1 + KEY_ID_BYTES)).toString('hex');
}

/** A short text that differs for each key, owner, name and value. */
export function headOf(sealed: Sealed): string {
  return Buffer.from(sealed.subarray(0, HEAD_BYTES)).toString('base64');
}
