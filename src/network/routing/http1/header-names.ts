import { roleOf, type HeaderRole } from './header-role.ts';
import { TOKEN } from './http-syntax.ts';

export type HeaderName = { readonly name: string; readonly key: string; readonly role: HeaderRole };

const COMMON =
  `Accept Accept-Encoding Accept-Language Accept-Ranges Authorization Cache-Control Connect-Time Connection
  Content-Encoding Content-Length Content-Type Cookie Date ETag Expires Host If-Modified-Since If-None-Match Keep-Alive
  Kith-Dyno Last-Modified Location Origin Priority Referer Sec-CH-UA Sec-CH-UA-Mobile Sec-CH-UA-Platform
  Sec-Fetch-Dest Sec-Fetch-Mode Sec-Fetch-Site Sec-Fetch-User Server Set-Cookie Total-Route-Time Transfer-Encoding
  Upgrade-Insecure-Requests User-Agent Vary Via X-Forwarded-For X-Forwarded-Host X-Forwarded-Port
  X-Forwarded-Proto X-Powered-By X-Real-IP X-Request-Id X-Request-Start`.split(/\s+/);

export const COMMON_KEYS: readonly string[] = COMMON.map((name) => name.toLowerCase());

const SLOTS = 1024;
const TABLE: readonly HeaderName[][] = Array.from({ length: SLOTS }, () => []);
const NONE: readonly HeaderName[] = [];

// V8 interns property names, so comparing these keys with a literal only compares two pointers.
for (const [key, usual] of Object.entries(
  Object.fromEntries(COMMON.map((name) => [name.toLowerCase(), name])),
)) {
  for (const name of [usual, key]) TABLE[slotOf(name)]?.push({ name, key, role: roleOf(key) });
}

/** Returns null for an invalid name. Common names, in their usual spelling or in lower case, are only looked up. */
export function parseHeaderName(text: string, start: number, end: number): HeaderName | null {
  // Comparing a slice is faster than `startsWith`, which V8 compiles to a loop over characters.
  const name = text.slice(start, end);
  for (const known of TABLE[slotOf(name)] ?? NONE) if (known.name === name) return known;
  if (!TOKEN.test(name)) return null;
  const key = name.toLowerCase();
  return { name, key, role: roleOf(key) };
}

function slotOf(name: string): number {
  return (name.length * 64 + name.charCodeAt(0)) & (SLOTS - 1);
}
