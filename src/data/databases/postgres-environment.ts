/**
 * Converts a database URL to environment variables for PostgreSQL's client programs. A password on the command line
 * would be visible to every user of the host.
 */
export function postgresEnvironment(url: URL): Readonly<Record<string, string>> {
  const sslMode = url.searchParams.get('sslmode');
  return {
    PGHOST: url.hostname.replace(/^\[|\]$/g, ''),
    PGPORT: url.port === '' ? '5432' : url.port,
    PGUSER: decodeURIComponent(url.username),
    PGPASSWORD: decodeURIComponent(url.password),
    PGDATABASE: decodeURIComponent(url.pathname.slice(1)),
    PGCONNECT_TIMEOUT: '10',
    // Only the Node driver supports `no-verify`.
    ...(sslMode === null ? {} : { PGSSLMODE: sslMode === 'no-verify' ? 'require' : sslMode }),
  };
}
