/**
 * What entrypoints need to fix owners, switch users and stop their children, and sshd to confine its own. Of Docker's
 * defaults this omits NET_RAW (forged packets), MKNOD (device files on volumes) and `WITH_DOCKER_DEFAULTS`.
 */
export const FOR_ROOT = [
  'CHOWN',
  'DAC_OVERRIDE',
  'FOWNER',
  'FSETID',
  'KILL',
  'SETGID',
  'SETPCAP',
  'SETUID',
  'SYS_CHROOT',
];
/** Docker lets everyone bind low ports anyway, but a program marked with this capability cannot start without it. */
export const FOR_ALL = ['NET_BIND_SERVICE'];
/** Root also has these with `docker_defaults`: for logins through sshd, and for entrypoints that run `setcap`. */
export const WITH_DOCKER_DEFAULTS = ['AUDIT_WRITE', 'SETFCAP'];
export const USUAL_CAPABILITIES = [...FOR_ROOT, ...FOR_ALL];
export const DOCKER_CAPABILITIES = [...USUAL_CAPABILITIES, 'AUDIT_WRITE', 'MKNOD', 'NET_RAW', 'SETFCAP'];

/** The capabilities that give no control of the host, and what each lets a container do. */
export const CONTAINED_CAPABILITIES: ReadonlyMap<string, string> = new Map([
  ['NET_ADMIN', 'configure its network, and forge or intercept the traffic of dynos on its host'],
  ['NET_RAW', 'send raw packets, and forge or intercept the traffic of dynos on its host'],
  ['NET_BROADCAST', 'send broadcasts'],
  ['AUDIT_WRITE', "write to the host's audit log"],
  ['IPC_LOCK', 'lock memory'],
  ['MKNOD', 'create device files'],
  ['SETFCAP', 'give capabilities to its programs'],
  ['SYS_NICE', 'raise its priority'],
  ['SYS_PTRACE', 'trace its own processes'],
  ['SYS_RESOURCE', 'raise its resource limits'],
  ...USUAL_CAPABILITIES.map((name) => [name, 'use a capability that root has in every dyno'] as const),
]);

/** The rest of capabilities(7), and Docker's `ALL`. */
const OVER_THE_HOST =
  `ALL AUDIT_CONTROL AUDIT_READ BLOCK_SUSPEND BPF CHECKPOINT_RESTORE DAC_READ_SEARCH IPC_OWNER LEASE
  LINUX_IMMUTABLE MAC_ADMIN MAC_OVERRIDE PERFMON SYS_ADMIN SYS_BOOT SYS_MODULE SYS_PACCT SYS_RAWIO SYS_TIME
  SYS_TTY_CONFIG SYSLOG WAKE_ALARM`.split(/\s+/);

/** Docker ignores the case and the prefix. */
export function capabilityName(text: string): string {
  return text.toUpperCase().replace(/^CAP_/, '');
}

export function isCapability(name: string): boolean {
  return CONTAINED_CAPABILITIES.has(name) || OVER_THE_HOST.includes(name);
}

/** Nobody lists Docker's defaults in `cap_add`. A VPN still creates /dev/net/tun, and its iptables opens a raw socket. */
export function impliedCapabilities(added: readonly string[]): readonly string[] {
  if (added.length === 0) return [];
  return DOCKER_CAPABILITIES.filter((name) => name !== 'NET_RAW' || added.includes('NET_ADMIN'));
}
