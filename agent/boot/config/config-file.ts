import { closeSync, openSync, readSync } from 'node:fs';
import { messageOf, PlatformError } from '../../../src/errors.ts';
import { nulFlaw } from '../../../src/lib/text/is-garbled.ts';

const MIB_MAX = 1;
const LISTS = ['advertise', 'trust-proxy', 'home'];
/** Settings that are off unless they are set, so that `false` can only mean "not set". */
const OFF_BY_DEFAULT = ['https', 'domain', 'join'];

/** The settings that a file sets. Each is checked only when it is read, because a flag may override it. */
export type ConfigFile = Partial<Record<string, () => string | null>>;

/** Throws `bad_request` unless the file holds a JSON object with known settings. `null` means "not set". */
export function readConfigFile(
  path: string,
  known: readonly string[],
  need: 'optional' | 'required',
): ConfigFile {
  const text = readText(path, need);
  if (text === null) return {};
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch (cause) {
    const found = nulFlaw(text) ?? messageOf(cause);
    throw new PlatformError('bad_request', `The config file "${path}" is not valid JSON: ${found}`, {
      cause,
    });
  }
  if (typeof value !== 'object' || value === null || Array.isArray(value)) {
    throw new PlatformError('bad_request', `The config file "${path}" must contain a JSON object`);
  }
  const unknown = Object.keys(value).find((key) => !known.includes(key));
  if (unknown !== undefined) {
    throw new PlatformError('bad_request', `The config file "${path}" has an unknown setting "${unknown}"`, {
      hint: `Known settings: ${known.join(', ')}`,
    });
  }
  return Object.fromEntries(
    Object.entries(value)
      .filter(([, setting]) => setting !== null)
      .map(([key, setting]) => [key, () => textOf(setting, key, path)]),
  );
}

/** Writes a value as it would be given in a flag. */
function textOf(value: unknown, key: string, path: string): string | null {
  if (value === false && OFF_BY_DEFAULT.includes(key)) return null;
  const items: readonly unknown[] = [value].flat().filter((item) => item !== null);
  if (items.length === 0) return null;
  const types = ['string', 'number', ...(key === 'upgrades' ? ['boolean'] : [])];
  const wrong = items.find((item) => !types.includes(typeof item));
  if (wrong === undefined && (items.length === 1 || LISTS.includes(key))) return items.join(',');
  const found = Array.isArray(value) ? 'a list' : typeof value === 'boolean' ? String(value) : 'an object';
  const expected = LISTS.includes(key) ? 'text or a list of texts' : 'text or a number';
  throw new PlatformError('bad_request', `Expected ${expected} for "${key}" in "${path}", got ${found}`, {
    hint: 'Write the value as in `kith agent --help`, or null for the default',
  });
}

function readText(path: string, need: 'optional' | 'required'): string | null {
  // A device or pipe has no size, and may never end.
  const bytes = Buffer.allocUnsafe(MIB_MAX * 1024 ** 2 + 1);
  let length = 0;
  try {
    const fd = openSync(path, 'r');
    using _ = { [Symbol.dispose]: (): void => closeSync(fd) };
    for (let count = 1; count > 0 && length < bytes.length; length += count)
      count = readSync(fd, bytes.subarray(length));
  } catch (cause) {
    const { code } = cause as NodeJS.ErrnoException;
    if (need === 'optional' && (code === 'ENOENT' || code === 'ENOTDIR')) return null;
    throw new PlatformError('bad_request', `Cannot read the config file "${path}"`, { cause });
  }
  if (length < bytes.length) return new TextDecoder().decode(bytes.subarray(0, length));
  throw new PlatformError('bad_request', `The config file "${path}" exceeds the limit of ${MIB_MAX} MiB`, {
    hint: 'Check that --config or KITH_CONFIG names the right file',
  });
}
