import { oversize } from '../lib/limits/config-size.ts';
import { PlatformError } from '../errors.ts';
import type { Sealed } from '../ledger/values.ts';
import type { Release } from '../ledger/releases/release-types.ts';

export type ConfigVars = Readonly<Record<string, string>>;

/** The config vars of an app or release in plain text, sorted by key. `open` unseals one value. */
export function configVars(
  { config }: Pick<Release, 'config'>,
  open: (key: string, sealed: Sealed) => string,
): ConfigVars {
  const pairs: [string, string][] = [];
  for (const [key, { value }] of config) if (value !== null) pairs.push([key, open(key, value)]);
  // fromEntries defines own properties, so a var named __proto__ is safe.
  return Object.fromEntries(pairs.sort(([a], [b]) => (a < b ? -1 : 1)));
}

/** Rejects a patch that would take the total size of keys and values over the limit. */
export function checkConfigSize(vars: ConfigVars, patch: Readonly<Record<string, string | null>>): void {
  const fault = oversize(vars, patch);
  if (fault !== null) throw new PlatformError('invalid_params', fault.message, { hint: fault.hint });
}
