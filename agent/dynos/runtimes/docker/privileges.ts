import type { ContainerCreateOptions, DeviceRequest, HostConfig } from 'dockerode';
import { impliedCapabilities } from '../../../../src/ledger/containers/capabilities.ts';
import { blocksSetuid } from '../../../../src/ledger/containers/privilege-rules.ts';
import { isDockerSocket } from '../../../../src/ledger/containers/system-paths.ts';
import type { ContainerRules } from '../../../../src/ledger/containers/container-of.ts';
import { privilegesOf, type PrivilegeOf } from '../../../../src/ledger/containers/privileges.ts';
import { bind } from './bind.ts';

const NAMESPACE_FIELDS = { pid: 'PidMode', ipc: 'IpcMode', uts: 'UTSMode', cgroup: 'CgroupnsMode' } as const;
/** Docker's client handles this option. The Engine rejects it. */
const UNMASKED = 'systempaths=unconfined';

/**
 * Adds privileges to the request that creates a container, apart from host folders and networks.
 * @param socket the path of the Engine's socket
 */
export function withPrivileges(
  plain: ContainerCreateOptions,
  rules: ContainerRules,
  socket: string,
): ContainerCreateOptions {
  if (rules.privileges === undefined && rules.capDrop === undefined) return plain;
  const before = plain.HostConfig ?? {};
  const namespaces = privilegesOf(rules, 'host_namespace').map(
    ({ name }) => [NAMESPACE_FIELDS[name], 'host'] as const,
  );
  return {
    ...plain,
    HostConfig: {
      ...before,
      ...capabilitiesOf(before, rules),
      ...securityOf(before, rules),
      ...mountsOf(before, rules, socket),
      ...Object.fromEntries(namespaces),
      Sysctls: { ...before.Sysctls, ...sysctlsOf(rules) },
      DeviceRequests: privilegesOf(rules, 'gpus').map(gpuRequest),
    },
  };
}

function sharesWithHost(rules: ContainerRules, namespace: keyof typeof NAMESPACE_FIELDS): boolean {
  return privilegesOf(rules, 'host_namespace').some(({ name }) => name === namespace);
}

/** Whether the container may run under another AppArmor profile than Docker's default. */
export function hasOwnProfile({ privileges = [] }: ContainerRules): boolean {
  return privileges.some(({ kind }) => kind === 'privileged' || kind === 'security_opt');
}

function capabilitiesOf(before: HostConfig, rules: ContainerRules): HostConfig {
  const { capDrop = [] } = rules;
  const added = privilegesOf(rules, 'capability').map(({ name }) => name);
  if (added.includes('ALL')) return { CapAdd: ['ALL'], CapDrop: [...capDrop] };
  const usual = [...((before.CapAdd ?? []) as readonly string[]), ...impliedCapabilities(added)];
  const kept = capDrop.includes('ALL') ? [] : usual.filter((name) => !capDrop.includes(name));
  return { CapAdd: [...new Set([...kept, ...added])] };
}

function securityOf(before: HostConfig, rules: ContainerRules): HostConfig {
  const options = privilegesOf(rules, 'security_opt').map(({ option }) => option);
  const isPrivileged = privilegesOf(rules, 'privileged').length > 0;
  const usual = ((before.SecurityOpt ?? []) as readonly string[]).filter(
    (option) => option !== 'no-new-privileges' || blocksSetuid(rules.privileges ?? [], rules.mayBeRoot),
  );
  return {
    Privileged: isPrivileged,
    SecurityOpt: [...usual, ...options.filter((option) => option !== UNMASKED)],
    ...(options.includes(UNMASKED) && { MaskedPaths: [], ReadonlyPaths: [] }),
  };
}

/** As under Compose, `Binds` creates a missing folder. A folder in the place of a socket or device would harm the host. */
function mountsOf(before: HostConfig, rules: ContainerRules, socket: string): HostConfig {
  const all = privilegesOf(rules, 'system_path');
  const { folders = [], others = [] } = Object.groupBy(all, ({ source }) =>
    /^\/(?:cgroup|dev\/disk|(?:usr\/)?lib\/modules|(?:var\/)?run\/(?:dbus|udev))$/.test(source)
      ? 'folders'
      : 'others',
  );
  return {
    ...(all.some(({ path }) => path === '/tmp') && { Tmpfs: {} }),
    Binds: [
      ...(before.Binds ?? []),
      ...folders.map(({ source, path, readonly }) => `${source}:${path}:${readonly ? 'ro' : 'rw'}`),
    ],
    Mounts: [
      ...(before.Mounts ?? []),
      ...others.map(({ source, path, readonly }) =>
        bind(isDockerSocket(source) ? socket : source, path, readonly),
      ),
    ],
  };
}

/** Leaves out those of a namespace that belongs to the host. */
function sysctlsOf(rules: ContainerRules): Record<string, string> {
  const own = privilegesOf(rules, 'sysctl').filter(({ name }) =>
    name.startsWith('net.')
      ? privilegesOf(rules, 'host_network').length === 0
      : !sharesWithHost(rules, name === 'kernel.domainname' ? 'uts' : 'ipc'),
  );
  return Object.fromEntries(own.map(({ name, value }) => [name, value]));
}

/** The Engine rejects a request that has both a count and ids. A count of -1 means all. */
function gpuRequest({ which, capabilities = [] }: PrivilegeOf<'gpus'>): DeviceRequest {
  const [, ids] = which.split('=');
  return {
    Driver: 'nvidia',
    Capabilities: [['gpu', ...capabilities]],
    ...(ids === undefined ? { Count: which === 'all' ? -1 : Number(which) } : { DeviceIDs: ids.split(',') }),
  };
}
