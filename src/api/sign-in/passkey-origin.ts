/*
 * A passkey's relying party is the dashboard's exact host name, never a parent domain, because apps run on the sibling
 * names. It works at every peer that this name reaches, such as `kith.DOMAIN`.
 *
 * Browsers also let other ports and subdomains of the name ask for the passkey. An app there could relay the answer with
 * any `Host` and `Origin`, so a sign-in trusts neither header.
 */

/** Null if browsers allow passkeys at this origin. */
export function whyNoPasskeys(origin: string): string | null {
  const url = URL.canParse(origin) ? new URL(origin) : null;
  if (url?.origin !== origin) return 'Passkeys work only in a browser';
  if (url.protocol !== 'https:' && url.hostname !== 'localhost')
    return 'Browsers allow passkeys only over HTTPS';
  return /^[\d.]+$|^\[/.test(url.hostname)
    ? 'Browsers allow passkeys only on a name, not on an IP address'
    : null;
}

/** The origin where the passkey was added, and the same name at this peer's API port. */
export function allowedOrigins(added: string, apiPort: number | undefined): readonly string[] {
  const here = new URL(added);
  if (apiPort !== undefined) here.port = String(apiPort);
  return [added, here.origin];
}
