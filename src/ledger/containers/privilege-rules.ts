import type { Privilege } from './privileges.ts';
import { isPlainPath, isReservedPath, isWithin } from '../../lib/limits/mount-paths.ts';
import { isCapability } from './capabilities.ts';
import { isSystemPath } from './system-paths.ts';

/** The kernel keeps these per namespace, and runc rejects all others. */
const OWN_SYSCTL =
  /^(?:(?:net|fs\.mqueue)\.[\w./-]+|kernel\.(?:msg(?:max|mnb|mni)|sem|shm(?:all|max|mni|_rmid_forced)|domainname))$/;
const SECURITY_OPTION =
  /^(?:(?:seccomp|systempaths)=unconfined|apparmor=[\w.-]+|label=(?:disable|(?:user|role|type|level):[\w.:,-]+)|no-new-privileges=(?:true|false))$/;
const GPUS = /^(?:all|[1-9]\d?|device=[\w:-]+(?:,[\w:-]+)*)$/;

/**
 * Whether Kith adds Docker's `no-new-privileges`. Images pass added capabilities to their own user with `setcap` or sudo,
 * which could also make that user root.
 */
export function blocksSetuid(privileges: readonly Privilege[], mayBeRoot: boolean): boolean {
  return !privileges.some((each) =>
    each.kind === 'security_opt'
      ? each.option.startsWith('no-new-privileges=')
      : mayBeRoot && (each.kind === 'capability' || each.kind === 'privileged'),
  );
}

/** Equal for equal privileges, in any order of their fields. */
export function privilegeKey(privilege: Privilege): string {
  return JSON.stringify(privilege, Object.keys(privilege).sort());
}

export function hasPrivilege(list: readonly Privilege[], privilege: Privilege): boolean {
  const key = privilegeKey(privilege);
  return list.some((each) => privilegeKey(each) === key);
}

/** Adds privileges. Each replaces one that it contradicts, such as another mount at its path. */
export function mergePrivileges(before: readonly Privilege[], added: readonly Privilege[]): Privilege[] {
  return [...new Map([...before, ...added].map((each) => [subjectOf(each), each])).values()];
}

/** Why no container can have the privilege, or null. */
export function flawOf(privilege: Privilege): string | null {
  if (privilege.kind === 'capability' && !isCapability(privilege.name))
    return `Unknown capability "${privilege.name}". Expected one name, such as NET_ADMIN`;
  if (privilege.kind === 'sysctl' && !OWN_SYSCTL.test(privilege.name))
    return `A container cannot have its own "${privilege.name}". Set it on the host`;
  if (privilege.kind === 'sysctl' && !/^[ -~]+$/.test(privilege.value))
    return `Expected a value for "${privilege.name}"`;
  if (privilege.kind === 'security_opt' && !SECURITY_OPTION.test(privilege.option))
    return `Kith does not support the security option "${privilege.option}"`;
  if (privilege.kind === 'gpus' && !GPUS.test(privilege.which))
    return `Expected all, a number of GPUs or device=ID, got "${privilege.which}"`;
  if (
    privilege.kind === 'folder' &&
    (!isPlainPath(privilege.path) || isReservedPath(privilege.path, 'image'))
  )
    return `Cannot mount a folder at "${privilege.path}"`;
  if (privilege.kind !== 'system_path') return null;
  const { source, path } = privilege;
  if (!isSystemPath(source) || (source !== '/' && !isPlainPath(source)))
    return `"${source}" is not a system path, such as /proc. For your own files, see \`kith help folders:add\` or \`kith help volumes:mount\``;
  const isMountable = isPlainPath(path) && !isWithin('/proc', path) && !(source + path).includes(':');
  return isMountable ? null : `Cannot mount "${source}" at "${path}"`;
}

function subjectOf(privilege: Privilege): string {
  if ('path' in privilege) return privilege.path;
  if (privilege.kind === 'host_network' || privilege.kind === 'network_of') return 'network';
  if (privilege.kind === 'security_opt') return privilege.option.replace(/:.*|=[^:]*$/, '');
  return 'name' in privilege ? `${privilege.kind} ${privilege.name}` : privilege.kind;
}
