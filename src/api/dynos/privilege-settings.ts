import { PlatformError } from '../../errors.ts';
import { capabilityName } from '../../ledger/containers/capabilities.ts';
import type { Privilege, PrivilegeOf } from '../../ledger/containers/privileges.ts';

type PrivilegeSetting = {
  /** The placeholder in help. Absent for a switch. */
  readonly value?: string;
  readonly summary: string;
  readonly parse: (text: string) => Privilege;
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
        throw invalid(`Expected a mount such as /proc:/host/proc:ro, got "${text}"`);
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
      throw invalid(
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

export function splitPair(pair: string): {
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
    throw invalid(
      `Expected ${value} for ${name}, got "${text}"`,
      `To remove it, run \`kith ps:unset TYPE ${name} -a APP\``,
    );
  };
}

/** Another app is given by its name, and its type is empty if the text has none. The client looks both up. */
function parseNetwork(text: string): Privilege {
  if (text === 'host') return { kind: 'host_network' };
  const [, app, type = ''] = /^([\w-]+)(?::([\w-]+))?$/.exec(text) ?? [];
  if (app !== undefined && text !== 'none' && text !== 'bridge') return { kind: 'network_of', app, type };
  throw invalid(
    `Expected host, APP or APP:TYPE for network, got "${text}"`,
    'For no network at all, run `kith ps:set TYPE offline=true -a APP`',
  );
}

function showNetwork(privilege: Privilege): string | null {
  if (privilege.kind === 'network_of') return `${privilege.app}:${privilege.type}`;
  return privilege.kind === 'host_network' ? 'host' : null;
}

function invalid(message: string, hint?: string): PlatformError {
  return new PlatformError('invalid_params', message, { hint });
}
