import { LOOPBACK } from './local-port.ts';

/** The server's certificate does not have the local address. These values still encrypt. */
const UNVERIFIED: Readonly<Record<string, string>> = {
  'verify-full': 'require',
  'verify-ca': 'require',
  verify_identity: 'REQUIRED',
  verify_ca: 'REQUIRED',
};
/** These name files on the hosts, or would lead a client past the local port. */
const OF_THE_HOSTS = /^(?:ssl[-_]?(?:rootcert|cert|key|crl|ca)|host|hostaddr|port)$/i;

/** A database's URL for clients of the local port, and whether the original verifies the server's certificate. */
export function localUrl(
  original: string,
  port: number,
): { readonly url: string; readonly wasVerified: boolean } {
  const url = new URL(original);
  url.hostname = LOOPBACK;
  url.port = String(port);
  let wasVerified = url.protocol === 'rediss:';
  // `searchParams` would write a space as +, which libpq does not read.
  const params = url.search
    .slice(1)
    .split('&')
    .flatMap((param) => {
      const [key = '', value = ''] = param.split('=');
      const weaker = /^ssl[-_]?mode$/i.test(key) ? UNVERIFIED[value.toLowerCase()] : undefined;
      wasVerified ||= weaker !== undefined;
      return OF_THE_HOSTS.test(key) ? [] : [weaker === undefined ? param : `${key}=${weaker}`];
    });
  url.search = params.join('&');
  return { url: url.href, wasVerified };
}
