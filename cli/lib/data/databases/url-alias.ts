/** A config var's way to write a database's URL, such as `postgresql+psycopg://…?schema=shop`. */
export type Alias = { readonly sameAs: string; readonly scheme: string | null; readonly options?: string };

export type DatabaseUrl = { readonly key: string; readonly url: URL };

/** The new URL decides whether TLS is used. */
const TLS_OPTION = /^(ssl|tls|uselibpqcompat|channel_binding)/i;

/** Returns null unless `value` is the URL of one of the databases. */
export function aliasOf(value: string, databases: readonly DatabaseUrl[]): Alias | null {
  const other = URL.parse(value);
  if (other === null) return null;
  // TLS and connection pools use other ports with the same password.
  const identity = ({ hostname, password, port, pathname }: URL): string =>
    [hostname, password || port, pathname.replace(/^\/0?$/, '')].join(' ');
  const found = databases.find(({ url }) => identity(url) === identity(other));
  if (found === undefined) return null;
  const options = other.search
    .slice(1)
    .split('&')
    .filter((option) => !TLS_OPTION.test(option))
    .join('&');
  return {
    sameAs: found.key,
    scheme: other.protocol.startsWith('redis') ? null : other.protocol,
    ...(options !== '' && { options }),
  };
}

/** Writes a database's new URL in the alias' way. */
export function aliasUrl({ scheme, options }: Alias, url: string): string {
  const base = url.replace(/^\w+:/, (own) => scheme ?? own);
  return options === undefined ? base : `${base}${base.includes('?') ? '&' : '?'}${options}`;
}
