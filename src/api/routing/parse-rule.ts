import { PlatformError } from '../../errors.ts';
import { HOSTNAME_PATTERN } from '../../ledger/domains/decide-domain.ts';
import { parseDuration } from '../../lib/text/duration.ts';
import { NO_TIMEOUT } from '../../ledger/traffic/image-timeouts.ts';
import { parseChangedHeader, parseHeaderName, parseHeaderValue } from './parse-header-rule.ts';

/** Shown instead of a password. */
export const HIDDEN = '(hidden)';

export const RULE_KEYS = [
  'allow',
  'deny',
  'basic-auth:USER',
  'forward-auth',
  'auth-headers',
  'exempt',
  'timeout',
  'idle',
  'keepalive',
  'buffering',
  'compression',
  'header:NAME',
  'remove-headers',
  'redirect:DOMAIN',
  'path:DOMAIN/PATH',
  'protocol',
  'https-port',
  'port:PORT',
  'allow:PORT',
] as const;
const SECONDS_MAX = 7 * 86_400;
const LIST_MAX = 200;
const PASSWORD_CHARS_MAX = 256;
/** Segments without `;`, `,` or `*`, and not only of dots. */
const PREFIX = /^(?:\/(?!\.+(?:\/|$))(?:[\w.~!$&'()+:@-]|%[\dA-F]{2})+)+$/;

/** Checks that need the agent. */
export type RuleChecks = {
  readonly isNetwork: (text: string) => boolean;
  /** Whether the header is neither the router's nor part of HTTP's framing. */
  readonly isOrdinaryHeader: (name: string) => boolean;
  /** Whether the header applies to one connection only. */
  readonly isHopHeader: (name: string) => boolean;
};

/** Replaces the key `deny+` with a `deny` that keeps the list's entries, so that blocking one client frees no other. */
export function withAddedDenials(
  rules: Readonly<Record<string, string | null>>,
  denied: string | undefined,
): Readonly<Record<string, string | null>> {
  const { 'deny+': added, ...others } = rules;
  if (typeof added !== 'string') return rules;
  const kept = 'deny' in others ? others['deny'] : denied;
  return { ...others, deny: typeof kept === 'string' ? `${kept},${added}` : added };
}

/** Returns a rule's key as the ledger holds it. */
export function parseRuleKey(key: string): string {
  if (
    /^(?:allow|deny|forward-auth|auth-headers|exempt|timeout|idle|keepalive|buffering|compression|remove-headers|protocol|https-port)$/.test(
      key,
    )
  )
    return key;
  if (/^(?:port|allow):/.test(key)) return key.replace(/(?<=:).*/s, parsePort);
  if (/^header(?::|$)/.test(key)) return `header:${parseHeaderName(key.slice('header:'.length))}`;
  const [, kind, name = ''] = /^(basic-auth|redirect|path)(?::(.*))?$/s.exec(key) ?? [];
  switch (kind) {
    case 'basic-auth':
      if (/^[\w.@+-]{1,100}$/.test(name)) return key;
      throw invalid(
        'key',
        key,
        'Set basic-auth:USER=PASSWORD, or unset basic-auth:USER. A user name has letters, digits and . _ @ + -',
      );
    case 'redirect':
      if (HOSTNAME_PATTERN.test(name.toLowerCase())) return key.toLowerCase();
      throw invalid(
        'key',
        key,
        'Set redirect:www.example.com=example.com, or unset redirect:www.example.com',
      );
    case 'path': {
      const [, domain = '', prefix] = /^([^/]*)(\/.*)$/.exec(name) ?? [];
      if (prefix !== undefined && (domain === '' || HOSTNAME_PATTERN.test(domain.toLowerCase())))
        return `path:${domain.toLowerCase()}${parsePrefix(prefix)}`;
      throw invalid(
        'key',
        key,
        "Write path:example.com/api=APP, or path:/api=APP for all of the app's hostnames",
      );
    }
    case undefined:
    default:
      throw new PlatformError('invalid_params', `Unknown routing rule ${JSON.stringify(key)}`, {
        hint: `Available rules: ${RULE_KEYS.join(', ')}`,
      });
  }
}

/** Returns a rule's value as the ledger holds it, except that passwords and the names of apps stay as they are. */
export function parseRuleValue(key: string, value: string, checks: RuleChecks): string {
  switch (key.split(':', 1)[0] ?? '') {
    case 'allow':
      return parseNetworks(key, value, checks);
    case 'deny':
      return parseList(key, value, (entry) => {
        if (checks.isNetwork(entry)) return entry;
        throw invalid('network', entry, 'Use addresses, or networks such as 203.0.113.0/24');
      });
    case 'exempt':
      return parseList(key, value, parsePrefix);
    case 'auth-headers':
      return parseList(key, value.toLowerCase(), (name) => {
        if (/^[a-z][a-z\d-]{0,99}$/.test(name) && name !== 'cookie' && checks.isOrdinaryHeader(name))
          return name;
        throw invalid(
          'identity header',
          name,
          'Name headers that the auth server sets, such as X-Auth-Request-User',
        );
      });
    case 'timeout':
    case 'idle': {
      if (key === 'timeout' && value === 'none') return NO_TIMEOUT;
      const seconds = parseDuration(value) ?? 0;
      if (seconds > 0 && seconds <= SECONDS_MAX) return String(seconds);
      throw invalid(key, value, 'Use a time from 1s to 7d, such as 90s, 5m or 1h');
    }
    case 'protocol':
    case 'port':
      if (/^(?:https?|auto)$/.test(value)) return value;
      throw invalid('protocol', value, 'Use http, https or auto');
    case 'https-port':
      return parsePort(value);
    case 'keepalive':
      if (/^(?:safe|all|off)$/.test(value)) return value;
      throw invalid(key, value, 'Use safe, all or off');
    case 'header':
      parseChangedHeader(key.slice('header:'.length), 'set', checks.isHopHeader);
      return parseHeaderValue(key, value);
    case 'remove-headers':
      return parseList(key, value, (name) => parseChangedHeader(name, 'remove', checks.isHopHeader));
    case 'buffering':
    case 'compression':
      if (value === 'on' || value === 'off') return value;
      throw invalid(key, value, 'Use on or off');
    case 'redirect':
      return parseRedirect(value);
    case 'basic-auth':
      if (value === HIDDEN)
        throw invalid('password', value, 'It only stands for one. Leave the rule out to keep it');
      if (value !== '' && value.length <= PASSWORD_CHARS_MAX && !/\p{Cc}/u.test(value)) return value;
      throw new PlatformError('invalid_params', `Invalid password for ${key}`, {
        hint: `Use 1 to ${PASSWORD_CHARS_MAX} characters, on one line`,
      });
    default:
      return value;
  }
}

/** `forward-auth` is a URL, or an app's name with a path. */
export function parseAuthServer(value: string): URL | { readonly app: string; readonly path: string } {
  const [, app, path] = /^([a-z\d-]+)(\/[!"$-~]*)$/.exec(value) ?? [];
  if (app !== undefined && path !== undefined) return { app, path };
  const url = webUrl(value);
  if (url !== null) return url;
  // The value may hold a password.
  throw new PlatformError(
    'invalid_params',
    'Invalid forward-auth: expected APP/PATH, or a URL without a login',
    {
      hint: 'Examples: authelia/api/authz/forward-auth, http://192.168.1.5:9000/outpost.goauthentik.io/auth/caddy',
    },
  );
}

function parsePort(text: string): string {
  if (/^[1-9]\d*$/.test(text) && Number(text) <= 65_535) return text;
  throw invalid('port', text, 'Use a number from 1 to 65535');
}

function parseRedirect(value: string): string {
  const name = value.toLowerCase();
  if (HOSTNAME_PATTERN.test(name) && !name.startsWith('*')) return name;
  const url = webUrl(value);
  if (url?.search === '') return url.origin + url.pathname.replace(/(?<!\/)\/+$/, '');
  throw invalid(
    'redirect',
    value,
    'Use a hostname, or a URL without a query, such as https://example.com/blog',
  );
}

function webUrl(text: string): URL | null {
  const url = /^https?:\/\//i.test(text) ? URL.parse(text) : null;
  return url !== null && url.username + url.password + url.hash === '' ? url : null;
}

/** `/api/` and `/api/*` mean `/api`. */
function parsePrefix(text: string): string {
  const prefix = text.replace(/\/\*?$/, '');
  if (PREFIX.test(prefix)) return prefix;
  throw invalid(
    'path',
    text,
    'Use a path such as /api, which includes all paths below it. Percent-encode other characters',
  );
}

/** @param more continues the hint */
export function parseNetworks(key: string, value: string, checks: RuleChecks, more = ''): string {
  return parseList(key, value, (entry) => {
    if (entry === 'home' || entry === 'dynos' || checks.isNetwork(entry)) return entry;
    throw invalid('network', entry, `Use addresses, networks such as 192.168.1.0/24, home or dynos${more}`);
  });
}

function parseList(key: string, value: string, parse: (entry: string) => string): string {
  const entries = [...new Set(value.split(',').map((entry) => parse(entry.trim())))];
  if (entries.length <= LIST_MAX) return entries.join(',');
  throw new PlatformError(
    'invalid_params',
    `${key} has ${entries.length} entries, and the limit is ${LIST_MAX}`,
  );
}

function invalid(what: string, found: string, hint: string): PlatformError {
  return new PlatformError('invalid_params', `Invalid ${what} ${JSON.stringify(found.slice(0, 200))}`, {
    hint,
  });
}
