import { CONTAINED_CAPABILITIES } from '../../../../src/ledger/containers/capabilities.ts';
import { isDockerSocket } from '../../../../src/ledger/containers/system-paths.ts';
import type { Privilege } from '../../../../src/ledger/containers/privileges.ts';
import { showPrivilege } from '../../dynos/privilege-settings.ts';

const CAPABILITIES: ReadonlyMap<string, string> = new Map([
  ...CONTAINED_CAPABILITIES,
  ['DAC_READ_SEARCH', 'read any file'],
  ['SYS_ADMIN', 'mount file systems and administer the kernel'],
  ['SYS_MODULE', 'load kernel modules'],
  ['SYS_RAWIO', 'send raw commands to disks and other hardware'],
  ['SYS_TIME', "set the host's clock"],
]);
const NAMESPACES = {
  pid: 'see and signal all processes of the host',
  ipc: "use the host's shared memory",
  uts: "use the host's name",
  cgroup: "see the host's control groups",
} as const;

/** Continues "The service wants to". */
export function describePrivilege(privilege: Privilege): string {
  const [name, value] = showPrivilege(privilege);
  if (privilege.kind === 'privileged') return 'run privileged, with all devices and capabilities';
  if (privilege.kind === 'capability')
    return `${CAPABILITIES.get(value) ?? "use restricted functions of the host's kernel"} (${value}${value === 'NET_ADMIN' ? ', with NET_RAW' : ''})`;
  if (privilege.kind === 'sysctl') return `set ${value} in its container`;
  if (privilege.kind === 'security_opt') return `weaken its isolation (${value})`;
  if (privilege.kind === 'host_namespace') return NAMESPACES[privilege.name];
  if (privilege.kind === 'gpus') return `use the host's GPUs (${value})`;
  if (privilege.kind !== 'system_path') return `use ${name}=${value}`;
  const { source, readonly } = privilege;
  if (isDockerSocket(source)) return 'control Docker and all containers of the host';
  return `${readonly ? 'read' : 'read and change'} ${source === '/' ? 'all files' : source} of the host`;
}
