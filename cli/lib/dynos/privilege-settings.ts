import { PRIVILEGE_SETTINGS, splitPair } from '../../../src/api/dynos/privilege-settings.ts';
import { PlatformError } from '../../../src/errors.ts';
import type { Privilege } from '../../../src/ledger/containers/privileges.ts';
import type { Client } from '../api/client.ts';
import { UsageError } from '../line/cli-error.ts';
import type { FlagSpec, FlagValue } from '../line/specs.ts';
import { withAppId } from './network-setting.ts';
import { keyValue, type Pair } from '../../../src/lib/text/overridden.ts';

export const PRIVILEGE_FLAGS: object = Object.fromEntries(
  Object.entries(PRIVILEGE_SETTINGS).map(([name, { value, summary }]): [string, FlagSpec] => [
    name.replaceAll('_', '-'),
    value === undefined
      ? { kind: 'boolean', summary }
      : { kind: 'list', value, summary, pairs: (text) => replaceable(`${name}=${text}`) },
  ]),
);

/** What a later privilege of the same setting would replace. Most are added to the earlier ones. */
export function replaceable(pair: string): readonly Pair[] {
  return keyValue(pair).flatMap(([name, text]): readonly Pair[] => {
    if (name === 'sysctl') return keyValue(text);
    if (name === 'volume' || name === 'folder') return [[`The mount at ${text.split(':')[1] ?? text}`, pair]];
    return name === 'gpus' || name === 'network' ? [[name, text]] : [];
  });
}

/** The values of `PRIVILEGE_FLAGS`, as `NAME=VALUE`. */
export function privilegePairs(flags: Readonly<Record<string, FlagValue>>): readonly string[] {
  return Object.keys(PRIVILEGE_FLAGS).flatMap((name) =>
    [flags[name] || []].flat().map((text) => `${name}=${text}`),
  );
}

/** @param pair `NAME` or `NAME=VALUE` */
export function isPrivilegePair(pair: string): boolean {
  return splitPair(pair).setting !== undefined;
}

/**
 * The privileges that a pair names, in any spelling that sets them. Without a value, it names all of its setting.
 * @throws UsageError if it has a value that is not set
 */
export async function findPrivileges(
  api: Client,
  pair: string,
  among: readonly Privilege[],
): Promise<Privilege[]> {
  const { setting, text } = splitPair(pair);
  if (setting === undefined) return [];
  const own = among.filter((each) => setting.show(each) !== null);
  if (text === undefined) return own;
  // The id of a destroyed VPN app cannot be parsed.
  const shown = own.map(setting.show).includes(text)
    ? text
    : setting.show(await parseWith(api, setting.parse, text));
  const found = own.filter((each) => setting.show(each) === shown);
  if (found.length > 0) return found;
  throw new UsageError(`"${pair}" is not set`, 'Use a value that `kith ps:settings -a APP` shows');
}

export async function parsePrivileges(api: Client, pairs: readonly string[]): Promise<Privilege[]> {
  const parsed: Privilege[] = [];
  for (const pair of pairs) {
    const { setting, text } = splitPair(pair);
    if (setting === undefined || text === undefined)
      throw new UsageError(`Expected NAME=VALUE, got "${pair}"`);
    parsed.push(await parseWith(api, setting.parse, text));
  }
  return parsed;
}

async function parseWith(api: Client, parse: (text: string) => Privilege, text: string): Promise<Privilege> {
  try {
    return await withAppId(api, parse(text));
  } catch (error) {
    throw error instanceof PlatformError ? new UsageError(error.message, error.hint) : error;
  }
}
