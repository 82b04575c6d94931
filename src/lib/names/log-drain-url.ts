import { PlatformError } from '../../errors.ts';
import { bareHost } from '../outside/ip-address.ts';

/** Key name for sealing log drain URLs. Within an app, equal URLs seal to equal bytes. */
export const DRAIN_URL_KEY = 'log-drain url';

/** A log drain's destination, by protocol. */
export type LogDrainTarget =
  | {
      readonly via: 'syslog';
      readonly host: string;
      readonly port: number;
      /** TLS, with the certificate verified. */
      readonly isSecure: boolean;
    }
  | {
      readonly via: 'http';
      /** Without credentials. */
      readonly url: string;
      /** The Authorization header for the URL's credentials, or null if it has none. */
      readonly authorization: string | null;
    };

const SYSLOG_PORT = 514;
/** RFC 5425. */
const SYSLOG_TLS_PORT = 6514;
const URL_CHARS_MAX = 2_000;
const HINT =
  'Try syslog://HOST:PORT, syslog+tls://HOST:PORT, https://HOST/PATH or https://USER:PASSWORD@HOST/PATH';

/**
 * Checks the syntax only. Addresses are checked when connecting, because DNS records can change.
 * @throws PlatformError `invalid_params`; the message omits the URL, which may contain a password
 */
export function parseLogDrainUrl(text: string): LogDrainTarget {
  if (text.length > URL_CHARS_MAX) throw bad(`it has more than ${URL_CHARS_MAX} characters`);
  if (!/^[\x21-\x7e]+$/.test(text)) throw bad('it contains characters that are not allowed in a URL');
  const url = URL.parse(text);
  if (url === null || url.hostname === '') throw bad('expected SCHEME://HOST');
  if (url.hash !== '') throw bad('it has a part after "#", which is never sent');
  switch (url.protocol) {
    case 'syslog:':
      return syslog(url, SYSLOG_PORT, false);
    case 'syslog+tls:':
      return syslog(url, SYSLOG_TLS_PORT, true);
    case 'http:':
    case 'https:':
      return http(url);
    default:
      throw bad(`the scheme "${url.protocol.slice(0, -1)}" is not supported`);
  }
}

/** Masks everything except scheme, host and port, because receivers also put tokens in paths and queries. */
export function hideSecrets(text: string): string {
  const url = URL.parse(text);
  if (url === null) return '';
  if (url.username !== '' || url.password !== '') {
    url.username = 'xxxxx';
    url.password = 'xxxxx';
  }
  if (!['', '/'].includes(url.pathname)) url.pathname = '/xxxxx';
  if (url.search !== '') url.search = '?xxxxx';
  return url.href;
}

function syslog(url: URL, defaultPort: number, isSecure: boolean): LogDrainTarget {
  if (url.username !== '' || url.password !== '') throw bad('a syslog URL cannot have a user or password');
  if (!['', '/'].includes(url.pathname) || url.search !== '')
    throw bad('a syslog URL cannot have a path or query');
  const port = url.port === '' ? defaultPort : Number(url.port);
  if (port === 0) throw bad('port 0 is not allowed');
  return { via: 'syslog', host: bareHost(url.hostname), port, isSecure };
}

function http(url: URL): LogDrainTarget {
  const user = decode(url.username);
  const password = decode(url.password);
  url.username = '';
  url.password = '';
  const hasNone = user === '' && password === '';
  const basic = Buffer.from(`${user}:${password}`, 'utf8').toString('base64');
  return { via: 'http', url: url.href, authorization: hasNone ? null : `Basic ${basic}` };
}

function decode(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch (cause) {
    throw bad('its user or password has invalid percent-encoding', cause);
  }
}

function bad(found: string, cause?: unknown): PlatformError {
  return new PlatformError('invalid_params', `Url is invalid: ${found}`, { hint: HINT, cause });
}
