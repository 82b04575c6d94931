import { isIP, isIPv6 } from 'node:net';
import { PlatformError } from '../../../src/errors.ts';
import { parsePlace } from '../../../src/place.ts';

/** Offset from the mesh port to the port on which the router listens for other peers. */
export const ROUTER_PORT_ABOVE = 1_000;

/** `auto` expands to the current addresses of this host's interfaces. */
export type Advertised = 'auto' | { readonly host: string; readonly port: number | null };

const HINT =
  'Use IP addresses or hostnames. Add the forwarded port if it differs from the mesh port: ' +
  `203.0.113.7, [2001:db8::7]:16001, home.example.org:16001. Use "auto" to include this host's own addresses`;
const NAME = /^(?=.{1,253}$)[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?(\.[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?)*$/i;
const PORT_MAX = 65_535 - ROUTER_PORT_ABOVE;

/** Parses addresses separated by commas or spaces. Throws `bad_request` naming the invalid one. */
export function parseAdvertise(text: string): readonly Advertised[] {
  return text
    .split(/[\s,]+/)
    .filter((word) => word !== '')
    .map(parseOne);
}

function parseOne(word: string): Advertised {
  if (word === 'auto') return word;
  const bare = word.replace(/^\[(.*)\]$/, '$1');
  const place = isIPv6(bare) ? null : parsePlace(word);
  const host = place?.host ?? bare;
  if (!isHost(host)) throw refuse(word, 'it is neither an IP address nor a hostname');
  if (/^(0\.0\.0\.0|::|fe[89ab].:.*)$/i.test(host)) throw refuse(word, 'other hosts cannot connect to it');
  if (place !== null && (place.port < 1 || place.port > PORT_MAX))
    throw refuse(word, `its port must be from 1 to ${PORT_MAX}, because the router uses that port plus 1000`);
  return { host: host.toLowerCase(), port: place?.port ?? null };
}

function isHost(host: string): boolean {
  // A name of only digits and dots is a mistyped IP address.
  return isIP(host) !== 0 ? !host.includes('%') : NAME.test(host) && !/^[\d.]+$/.test(host);
}

function refuse(word: string, reason: string): PlatformError {
  return new PlatformError('bad_request', `Cannot advertise "${word}": ${reason}`, { hint: HINT });
}
