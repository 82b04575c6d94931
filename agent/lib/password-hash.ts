import { randomBytes, scrypt, timingSafeEqual } from 'node:crypto';

/**
 * A pass takes 16 MiB and about 50 ms of a core. The caller chooses the number of passes, so that an imported hash cannot
 * make a router work harder.
 */
const PASS = { N: 2 ** 14, r: 8 };
const SALT_AND_KEY = /^([\w-]{22})\$([\w-]{43})$/;

/** Whether the text is a hash with one pass. */
export function isPasswordHash(text: string): boolean {
  return text.startsWith(prefixOf(1)) && SALT_AND_KEY.test(text.slice(prefixOf(1).length));
}

export async function hashPassword(password: Buffer, passes: number = 1): Promise<string> {
  const salt = randomBytes(16);
  return formatHash(salt, await derive(password, salt, passes), passes);
}

export async function matchesHash(password: Buffer, hash: string, passes: number = 1): Promise<boolean> {
  const [, salt, key] = SALT_AND_KEY.exec(hash.slice(prefixOf(passes).length)) ?? [];
  if (salt === undefined || key === undefined) return false;
  const derived = await derive(password, Buffer.from(salt, 'base64url'), passes);
  return timingSafeEqual(derived, Buffer.from(key, 'base64url'));
}

export function formatHash(salt: Buffer, key: Buffer, passes: number): string {
  return `${prefixOf(passes)}${salt.toString('base64url')}$${key.toString('base64url')}`;
}

function prefixOf(passes: number): string {
  return `$scrypt$ln=14,r=8,p=${passes}$`;
}

/** Runs in Node's thread pool. */
function derive(password: Buffer, salt: Buffer, passes: number): Promise<Buffer> {
  return new Promise((resolve, reject) =>
    scrypt(password, salt, 32, { ...PASS, p: passes }, (error, key) =>
      error === null ? resolve(key) : reject(error),
    ),
  );
}
