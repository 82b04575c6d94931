/* Apps written for Heroku turn TLS on, so the router beside the client offers it on the port of a Redis server. */

/** With this config var, an app's dynos see `rediss://` URLs. Some clients refuse TLS options for any other scheme. */
export const REDIS_TLS_VAR = 'KITH_REDIS_TLS';

const HANDSHAKE_RECORD = 0x16;
const RECORD_HEAD_BYTES = 5;
/** The protocol that PostgreSQL's clients must name with `sslnegotiation=direct`, after its length. */
const POSTGRESQL_ALPN = '\npostgresql';
/** An app's own Redis may be behind an internal port too, but only add-ons have such a user. */
const ADDON_URL = /^redis(?=:\/\/kith_\w+:[^@/]*@kith\.internal:\d)/;

/**
 * Whether the router must answer a client's first bytes with a TLS handshake. The port may belong to PostgreSQL
 * (see `mayServeRedis`), which does its own. `partial` ends with the first record, so within 64 KiB.
 */
export function asksForRedisTls(opening: Buffer): boolean | 'partial' {
  if (opening[0] !== HANDSHAKE_RECORD) return false;
  if (opening.length < RECORD_HEAD_BYTES || opening.length < RECORD_HEAD_BYTES + opening.readUInt16BE(3))
    return 'partial';
  return !opening.includes(POSTGRESQL_ALPN);
}

/** Applies `REDIS_TLS_VAR` to an app's config vars. */
export function withRedisTls(config: Readonly<Record<string, string>>): Readonly<Record<string, string>> {
  if (!/^(1|true|yes|on)$/i.test(config[REDIS_TLS_VAR] ?? '')) return config;
  const vars = ADDON_URL.test(config['REDIS_URL'] ?? '')
    ? { REDIS_TLS_URL: config['REDIS_URL'] ?? '', ...config }
    : config;
  return Object.fromEntries(
    Object.entries<string>(vars).map(([key, value]) => [key, value.replace(ADDON_URL, 'rediss')]),
  );
}
