import { SETTING_NAMES } from '../../../src/api/dynos/container.ts';
import type { ContainerChange } from '../../../src/api/endpoints/containers.ts';
import { capabilityName } from '../../../src/ledger/containers/capabilities.ts';
import { mergePrivileges } from '../../../src/ledger/containers/privilege-rules.ts';
import type { Privilege } from '../../../src/ledger/containers/privileges.ts';
import type { Client } from '../api/client.ts';
import { warnOfEndedData } from '../data/ended-data.ts';
import { UsageError } from '../line/cli-error.ts';
import type { Context } from '../line/context.ts';
import type { Screen } from '../print/screen.ts';
import { findPrivileges, parsePrivileges } from './privilege-settings.ts';
import { PRIVILEGE_SETTINGS, showPrivilege } from '../../../src/api/dynos/privilege-settings.ts';
import { normalExtraHost } from '../../../src/ledger/containers/extra-hosts.ts';
import { equalsRoot } from '../../../src/ledger/ways/equals-root.ts';
import { printWarnings } from '../print/print-warnings.ts';

type Setting = Exclude<keyof ContainerChange, 'files' | 'privileges'>;
type Tools = { readonly api: Client; readonly screen: Screen };

export const SETTINGS = ['root', ...Object.keys(SETTING_NAMES)] as readonly Setting[];

type ContainerPath = `/kith/apps/${string}/containers/${string}`;

export function containerPath(app: string, type: string): ContainerPath {
  return `/kith/apps/${encodeURIComponent(app)}/containers/${encodeURIComponent(type)}`;
}

export async function changeContainer(
  context: Context,
  app: string,
  type: string,
  change: ContainerChange,
): Promise<void> {
  const [{ api, screen }, began] = [context, performance.now()];
  const reply = await screen.progress(`Updating the ${type} containers of ${screen.app(app)}`, () =>
    api.patch(containerPath(app, type), change),
  );
  warnOfRoot(screen, change.privileges ?? []);
  printWarnings(screen, reply);
  for (const note of reply.notes ?? []) screen.warn(note);
  if (reply.restarts === true) await warnOfEndedData(context, began, (each) => each === type);
  if (screen.isJson) screen.json(reply);
}

export function warnOfRoot(screen: Screen, privileges: readonly Privilege[]): void {
  const found = privileges.find((each) => equalsRoot(each, privileges));
  if (found !== undefined)
    screen.warn(
      `${showPrivilege(found).join('=')} equals root on the host, so only admins can change this app`,
    );
}

/** The change that adds privileges, given as `NAME=VALUE`. */
export async function granting(
  api: Client,
  path: ContainerPath,
  pairs: readonly string[],
): Promise<ContainerChange> {
  if (pairs.length === 0) return {};
  const added = await parsePrivileges(api, pairs);
  const { privileges = [] } = await api.get(path);
  return { privileges: mergePrivileges(privileges, added) };
}

/** The change that removes privileges, given as `NAME` or `NAME=VALUE`. */
export async function revoking(
  { api, screen }: Tools,
  path: ContainerPath,
  pairs: readonly string[],
): Promise<ContainerChange> {
  if (pairs.length === 0) return {};
  const { privileges = [] } = await api.get(path);
  const named: Privilege[] = [];
  for (const pair of pairs) {
    const found = await findPrivileges(api, pair, privileges);
    if (found.length === 0)
      screen.warn(`This process type does not have ${pair}. See \`kith ps:settings -a APP\``);
    named.push(...found);
  }
  return { privileges: privileges.filter((each) => !named.includes(each)) };
}

export function mustBeSetting(name: string): Setting {
  const found = SETTINGS.find((setting) => setting === name.replaceAll('-', '_'));
  if (found !== undefined) return found;
  throw new UsageError(
    `Unknown setting "${name}". Available settings: ${[...SETTINGS, ...Object.keys(PRIVILEGE_SETTINGS)].join(', ')}`,
  );
}

/** Parses `NAME=VALUE`. The API checks the ranges. */
export function parseSetting(pair: string): readonly [Setting, unknown] {
  const at = pair.indexOf('=');
  if (at === -1) throw new UsageError(`Expected NAME=VALUE, got "${pair}"`);
  const name = mustBeSetting(pair.slice(0, at));
  return [name, parseValue(name, pair.slice(at + 1))];
}

function parseValue(name: Setting, text: string): unknown {
  if (['user', 'working_dir', 'hostname', 'domainname'].includes(name)) return text;
  if (name === 'stop_signal') return text.toUpperCase().replace(/^(SIG)?/, 'SIG');
  if (name === 'cap_drop') return text.split(',').map(capabilityName);
  if (name === 'extra_hosts') return text.split(',').map(normalExtraHost);
  if (name === 'entrypoint') return parseEntrypoint(text);
  if (['root', 'loopback', 'init', 'offline', 'tunnel', 'sized', 'docker_defaults'].includes(name)) {
    if (text === 'true' || text === 'false') return text === 'true';
    throw new UsageError(`Expected true or false for ${name}, got "${text}"`);
  }
  if (name === 'cpus') {
    if (/^\d*\.?\d+$/.test(text)) return Number(text);
    throw new UsageError(`Expected a number such as 1.5 for cpus, got "${text}"`);
  }
  if (/^\d+$/.test(text)) return Number(text);
  throw new UsageError(`Expected a whole number for ${name}, got "${text}"`);
}

function parseEntrypoint(text: string): unknown {
  if (!/^\[|\s/.test(text)) return text === '' ? [] : [text];
  try {
    return JSON.parse(text);
  } catch {
    throw new UsageError(
      `Expected one program or a list such as ["tini", "--"] for entrypoint, got "${text}"`,
    );
  }
}
