import { PlatformError } from '../../errors.ts';

const NAME = /^[a-z][\w-]{0,99}$/i;
const VALUE_CHARS_MAX = 4_096;

const OF_BODY = "It describes the app's body, and clients could not read a response with another value";
const OF_ROUTER = 'The router manages it';
/** Why no rule may change a header. */
const FIXED: ReadonlyMap<string, string> = new Map([
  ['content-length', OF_BODY],
  ['content-encoding', OF_BODY],
  ['content-range', OF_BODY],
  ['trailer', OF_BODY],
  ['date', OF_ROUTER],
  ['via', OF_ROUTER],
]);
/** Why a header may only be removed. */
const ONLY_REMOVED: ReadonlyMap<string, string> = new Map([
  ['etag', 'With one ETag for all responses, clients would keep outdated content'],
  ['set-cookie', "It would replace the app's cookies"],
  ['strict-transport-security', 'Use `kith routing:hsts DURATION -a APP`, which sends it only over HTTPS'],
]);

/** Returns the name of a response header in lower case. */
export function parseHeaderName(name: string): string {
  if (!NAME.test(name))
    throw new PlatformError('invalid_params', `Invalid header name ${JSON.stringify(name.slice(0, 200))}`, {
      hint: 'Use up to 100 letters, digits, - and _, as in header:X-Frame-Options=DENY or remove-headers=Server',
    });
  return name.toLowerCase();
}

/** Like `parseHeaderName`, but refuses a header that a rule must leave alone. */
export function parseChangedHeader(
  name: string,
  change: 'set' | 'remove',
  isHopHeader: (key: string) => boolean,
): string {
  const key = parseHeaderName(name);
  const hint =
    FIXED.get(key) ??
    (change === 'set' ? ONLY_REMOVED.get(key) : undefined) ??
    (isHopHeader(key) ? 'It applies to one connection, and the router manages it' : undefined);
  if (hint === undefined) return key;
  throw new PlatformError('invalid_params', `A rule cannot ${change} the header ${name}`, { hint });
}

export function parseHeaderValue(key: string, value: string): string {
  const refuse = (found: string, hint: string): never => {
    throw new PlatformError('invalid_params', `Invalid value for ${key}: ${found}`, { hint });
  };
  const [odd] = /[^ -~]/u.exec(value) ?? [];
  if (odd !== undefined)
    refuse(`it contains ${JSON.stringify(odd)}`, 'Write it on one line, in printable ASCII characters');
  if (value.length > VALUE_CHARS_MAX)
    refuse(`it has ${value.length} characters`, `Use at most ${VALUE_CHARS_MAX}`);
  if (value.trim() === '')
    refuse('it is empty', "To remove one of the app's headers, set remove-headers=NAME");
  return value.trim();
}
