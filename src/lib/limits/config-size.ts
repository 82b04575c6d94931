/** Heroku's limit for names and values together: https://devcenter.heroku.com/articles/config-vars#config-var-policies */
const PLAIN_CONFIG_BYTES_MAX = 64 * 1024;

/**
 * Returns an error that names the patch's largest value if the patch exceeds the size limit. Returns null if it fits or
 * only removes vars.
 */
export function oversize(
  vars: Readonly<Record<string, string>>,
  patch: Readonly<Record<string, string | null>>,
): { readonly message: string; readonly hint: string } | null {
  const after = new Map<string, string | null>([...Object.entries(vars), ...Object.entries(patch)]);
  const bytes = [...after].reduce((sum, [key, value]) => sum + bytesOf(key, value), 0);
  const sizes = Object.entries(patch).map(([key, value]) => ({ key, size: bytesOf(key, value) }));
  const largest = sizes.toSorted((a, b) => b.size - a.size)[0];
  if (bytes <= PLAIN_CONFIG_BYTES_MAX || largest === undefined || largest.size === 0) return null;
  return {
    message:
      `Cannot set config vars: they would take ${bytes} bytes, and the limit is ${PLAIN_CONFIG_BYTES_MAX}. ` +
      `The largest one you set is ${largest.key} (${largest.size} bytes)`,
    hint: 'Keep large values in a file or data store, and put only a reference in the config var',
  };
}

function bytesOf(key: string, value: string | null): number {
  return value === null ? 0 : Buffer.byteLength(key) + Buffer.byteLength(value);
}
