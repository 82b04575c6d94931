import { capabilityName } from '../../../src/ledger/containers/capabilities.ts';
import type { Privilege, PrivilegeOf } from '../../../src/ledger/containers/privileges.ts';
import type { Client } from '../api/client.ts';
import { UsageError } from '../line/cli-error.ts';
import type { FlagSpec, FlagValue } from '../line/specs.ts';
import { parseNetwork, showNetwork } from './network-setting.ts';
import { keyValue, type Pair } from '../../../src/lib/text/overridden.ts';

type PrivilegeSetting = {
  /** The placeholder in help. Absent for a switch. */
  readonly value?: string;
  readonly summary: string;
  readonly parse: (text: string, api: Client) => Privilege | Promise<Privilege>;
  /** The text that `parse` takes. Null for a privilege of another setting. */
  readonly show: (privilege: Privilege) => string | null;
};

/** Each is a setting of `ps:set`, and with dashes a flag of `deploy`, spelled as for `docker run`. */
export const PRIVILEGE_SETTINGS: Readonly<Record<string, PrivilegeSetting>> = {
  cap_add: {
    value: 'NAME',
    summary: 'add a Linux capability',
    parse: (text) => ({ kind: 'capability', name: capabilityName(text) }),
    show: (each) => (each.kind === 'capability' ? each.name : null),
  },
  sysctl: {
    value: 'NAME=VALUE',
    summary: 'set a kernel parameter in the container',
    parse(text) {
      const [name = '', value = ''] = text.split(/=(.*)/s);
      return { kind: 'sysctl', name, value };
    },
    show: (each) => (each.kind === 'sysctl' ? `${each.name}=${each.value}` : null),
  },
  privileged: {
    summary: 'give the container all capabilities and devices',
    parse: onlyValue('privileged', 'true', { kind: 'privileged' }),
    show: ({ kind }) => (kind === 'privileged' ? 'true' : null),
  },
  security_opt: {
    value: 'OPTION',
    summary: 'security option, such as seccomp=unconfined',
    parse: parseSecurityOption,
    show: (each) => (each.kind === 'security_opt' ? each.option : null),
  },
  network: {
    value: 'host|APP',
    summary: 'use the network of the host, or of an app such as a VPN',
    parse: parseNetwork,
    show: showNetwork,
  },
  host_ports: {
    summary: "let the container reach its host's programs, at host.docker.internal",
    parse: onlyValue('host_ports', 'true', { kind: 'host_ports' }),
    show: ({ kind }) => (kind === 'host_ports' ? 'true' : null),
  },
  pid: hostNamespace('pid'),
  ipc: hostNamespace('ipc'),
  uts: hostNamespace('uts'),
  cgroupns: hostNamespace('cgroup', 'cgroupns'),
  volume: {
    value: 'SOURCE:PATH[:ro]',
    summary: 'mount a system path, such as the Docker socket',
    parse(text) {
      const [, source, path, mode] = /^([^:]+?)\/?:([^:]+?)\/?(?::(r[ow]))?$/.exec(text) ?? [];
      if (source === undefined || path === undefined)
        throw new UsageError(`Expected a mount such as /proc:/host/proc:ro, got "${text}"`);
      return { kind: 'system_path', source, path, readonly: mode === 'ro' };
    },
    show: (each) => (each.kind === 'system_path' ? mountText(each) : null),
  },
  folder: {
    value: 'NAME:PATH[:ro]',
    summary: 'mount a host folder that `kith folders` lists',
    parse(text) {
      const [, name, path, mode] = /^([^:/]+):(\/[^:]*?)\/?(?::(r[ow]))?$/.exec(text) ?? [];
      if (name !== undefined && path !== undefined)
        return { kind: 'folder', name, path, readonly: mode === 'ro' };
      throw new UsageError(
        `Expected a mount such as films:/media:ro, got "${text}"`,
        'First name the folder with `kith folders:add NAME PATH`',
      );
    },
    show: (each) =>
      each.kind === 'folder' ? `${each.name}:${each.path}${each.readonly ? ':ro' : ''}` : null,
  },
  gpus: {
    value: 'GPUS',
    summary: 'NVIDIA GPUs: all, a number, or device=ID',
    parse: (which) => ({ kind: 'gpus', which }),
    show: (each) => (each.kind === 'gpus' ? each.which : null),
  },
};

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
  const shown = own.map(setting.show).includes(text) ? text : setting.show(await setting.parse(text, api));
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
    parsed.push(await setting.parse(text, api));
  }
  return parsed;
}

/** The setting's name and value. */
export function showPrivilege(privilege: Privilege): readonly [string, string] {
  for (const [name, { show }] of Object.entries(PRIVILEGE_SETTINGS)) {
    const text = show(privilege);
    if (text !== null) return [name, text];
  }
  return [privilege.kind, 'true'];
}

/** Docker also takes a colon after the name, and a switch without a value. */
export function parseSecurityOption(text: string): PrivilegeOf<'security_opt'> {
  return { kind: 'security_opt', option: /[:=]/.test(text) ? text.replace(/[:=]/, '=') : `${text}=true` };
}

export function mountText({ source, path, readonly }: PrivilegeOf<'system_path'>): string {
  return `${source}:${path}${readonly ? ':ro' : ''}`;
}

function splitPair(pair: string): {
  readonly setting: PrivilegeSetting | undefined;
  readonly text: string | undefined;
} {
  const [written = '', text] = pair.split(/=(.*)/s);
  const name = written.replaceAll('-', '_');
  return { setting: Object.hasOwn(PRIVILEGE_SETTINGS, name) ? PRIVILEGE_SETTINGS[name] : undefined, text };
}

function hostNamespace(
  name: PrivilegeOf<'host_namespace'>['name'],
  setting: string = name,
): PrivilegeSetting {
  return {
    value: 'host',
    summary: `share the host's ${name} namespace`,
    parse: onlyValue(setting, 'host', { kind: 'host_namespace', name }),
    show: (each) => (each.kind === 'host_namespace' && each.name === name ? 'host' : null),
  };
}

function onlyValue(name: string, value: string, privilege: Privilege): PrivilegeSetting['parse'] {
  return (text) => {
    if (text === value) return privilege;
    throw new UsageError(
      `Expected ${value} for ${name}, got "${text}"`,
      `To remove it, run \`kith ps:unset TYPE ${name} -a APP\``,
    );
  };
}
