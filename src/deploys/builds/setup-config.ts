import type { AppJson } from './app-json.ts';

export type SetupConfig = {
  /** Plaintext values. Null means a secret to generate. */
  readonly set: Readonly<Record<string, string | null>>;
  /** Required config vars that have no value. */
  readonly missing: readonly string[];
};

/**
 * The config vars for an app setup. The request's values override the pipeline stage's, which override app.json.
 * @param overrides in increasing order of precedence
 */
export function setupConfig(
  { env }: Pick<AppJson, 'env'>,
  ...overrides: readonly Readonly<Record<string, string>>[]
): SetupConfig {
  const given = Object.assign({}, ...overrides) as Record<string, string>;
  const wished = env.flatMap(({ key, value }) =>
    value === null ? [] : [[key, typeof value === 'string' ? value : null] as const],
  );
  const missing = env
    .filter(({ key, value, required }) => value === null && required && !Object.hasOwn(given, key))
    .map(({ key }) => key);
  return { set: { ...Object.fromEntries(wished), ...given }, missing };
}
