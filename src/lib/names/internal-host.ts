import { isArg } from '../settings/sealed-words.ts';

/**
 * Placeholder hostname for internal ports in config vars. Each peer replaces it with its own address when it starts a
 * dyno.
 */
export const INTERNAL_HOST = 'kith.internal';

/** Environment variable with the address that replaces `INTERNAL_HOST` in a dyno. */
export const INTERNAL_HOST_VARIABLE = 'KITH_INTERNAL_HOST';

/** Matches only the complete hostname, not `db.kith.internal` or `kith.internal.example`. */
const WHOLE_NAME = /(?<![\w.-])kith\.internal(?![\w-]|\.\w)/gi;

/**
 * Replaces `kith.internal` in the values (not the names) of a dyno's environment, and sets `KITH_INTERNAL_HOST`.
 * The sealed parts of a command stay as they are, like the rest of it.
 * @param address where this peer's dynos reach its router
 */
export function withInternalHost(
  env: Readonly<Record<string, string>>,
  address: string,
): Record<string, string> {
  const entries = Object.entries(env).map(
    ([name, value]) => [name, isArg(name) ? value : atInternalHost(value, address)] as const,
  );
  return { ...Object.fromEntries(entries), [INTERNAL_HOST_VARIABLE]: address };
}

/** Replaces `kith.internal` in a single value, e.g. a URL that the agent itself connects to. */
export function atInternalHost(value: string, address: string): string {
  return value.replace(WHOLE_NAME, address);
}
