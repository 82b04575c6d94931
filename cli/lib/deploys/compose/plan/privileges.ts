import {
  capabilityName,
  DOCKER_CAPABILITIES,
  isCapability,
  USUAL_CAPABILITIES,
} from '../../../../../src/ledger/containers/capabilities.ts';
import { flawOf } from '../../../../../src/ledger/containers/privilege-rules.ts';
import { isSystemPath } from '../../../../../src/ledger/containers/system-paths.ts';
import { GPU_CAPABILITIES, type Privilege } from '../../../../../src/ledger/containers/privileges.ts';
import { UsageError } from '../../../line/cli-error.ts';
import { parseSecurityOption, showPrivilege } from '../../../../../src/api/dynos/privilege-settings.ts';
import { Field } from '../file/field.ts';
import type { Planning, ServicePlan } from './plan-types.ts';

/** Returns the privileges that a key asks for, and a reason for each part that Kith cannot apply. */
type Reader = (field: Field, service: Field) => readonly (Privilege | string)[];

const NO_NEW_PRIVILEGES = 'no-new-privileges=true';
const ONLY_NVIDIA =
  "Kith reserves only NVIDIA's GPUs, with the driver nvidia. List others under devices, such as /dev/dri";

const READERS: Readonly<Record<string, Reader>> = {
  privileged: (field) => (field.flag() === true ? [{ kind: 'privileged' }] : []),
  cap_add: (field) =>
    field
      .texts()
      .map(capabilityName)
      .filter((name) => !USUAL_CAPABILITIES.includes(name))
      .map((name) => ({ kind: 'capability', name })),
  sysctls: (field) =>
    field
      .entries()
      .map(([name, value]) => ({ kind: 'sysctl', name: name.trim(), value: value.text()?.trim() ?? '' })),
  security_opt: (field) => field.texts().map(parseSecurityOption),
  pid: readNamespace('pid'),
  ipc: readNamespace('ipc'),
  uts: readNamespace('uts'),
  cgroup: readNamespace('cgroup'),
  runtime: readRuntime,
  gpus: (field) => (field.value === 'all' ? [{ kind: 'gpus', which: 'all' }] : field.items().map(readGpus)),
  'deploy.resources.reservations.devices': (field) => field.items().map(readGpus),
};

/** The privileges that have consent, apart from host folders and networks. */
export function planPrivileges(name: string, service: Field, planning: Planning): readonly Privilege[] {
  const network: Privilege[] = service.map()['network_mode'] === 'host' ? [{ kind: 'host_network' }] : [];
  const ask = (privilege: Privilege): boolean =>
    planning.ask(
      { service: name, kind: 'privileges', key: showPrivilege(privilege).join('='), privilege },
      network,
    );
  const granted: Privilege[] = [];
  const limits: Privilege[] = [];
  for (const [path, read] of Object.entries(READERS)) {
    const field = path.split('.').reduce((outer, key) => outer.get(key), service);
    field.settle();
    for (const found of field.value === null ? [] : leniently(() => read(field, service))) {
      if (typeof found === 'string') planning.note(field, `Ignored. ${found}`);
      else if (flawOf(found) !== null) planning.note(field, `Ignored. ${flawOf(found)}`);
      else if (found.kind === 'security_opt' && found.option === NO_NEW_PRIVILEGES) limits.push(found);
      else if (ask(found)) granted.push(found);
      else planning.note(field, 'Ignored. An admin can grant it with --allow privileges');
    }
  }
  const mounts = service.get('volumes').items().flatMap(systemPathOf).filter(ask);
  // Without added capabilities, every dyno has that limit anyway.
  const isRaised = granted.some(({ kind }) => kind === 'capability' || kind === 'privileged');
  return [...granted, ...mounts, ...(isRaised ? limits : [])];
}

export function wantedCapabilities(service: Field): readonly Privilege[] {
  return leniently(() => service.get('cap_add').texts()).map((name) => ({
    kind: 'capability',
    name: capabilityName(name),
  }));
}

/** Dropping needs no consent. As in Docker, `cap_add` wins. */
export function planDropped(service: Field): Pick<ServicePlan['settings'], 'cap_drop'> {
  const names = (key: string): readonly string[] =>
    leniently(() => service.get(key).texts().map(capabilityName)).filter(isCapability);
  const added = new Set(names('cap_add'));
  const dropped = names('cap_drop')
    .flatMap((name) => (name === 'ALL' ? DOCKER_CAPABILITIES : name))
    .filter((name) => !added.has(name));
  return dropped.length === 0 ? {} : { cap_drop: [...new Set(dropped)].sort() };
}

/** Reads a copy, because `planMounts` reports the item if it gets no consent. */
export function systemPathOf({ value, at }: Field): readonly Privilege[] {
  const item = new Field(value, at);
  if (item.get('type').value !== 'bind' || !isSystemPath(item.get('source').mustText())) return [];
  const [source, path] = [item.get('source').mustText(), item.get('target').mustText()];
  const [isWritable] = leniently(() => [item.get('read_only').flag() !== true]);
  const privilege: Privilege = { kind: 'system_path', source, path, readonly: isWritable !== true };
  return flawOf(privilege) === null ? [privilege] : [];
}

/** A malformed value gives a note rather than an error, because the service can run without it. */
function leniently<T>(read: () => readonly T[]): readonly (T | string)[] {
  try {
    return read();
  } catch (error) {
    if (error instanceof UsageError) return [error.message];
    throw error;
  }
}

function readNamespace(name: 'pid' | 'ipc' | 'uts' | 'cgroup'): Reader {
  return (field) => {
    if (field.text() === 'host') return [{ kind: 'host_namespace', name }];
    return ['', 'private'].includes(field.text() ?? '')
      ? []
      : ['A dyno can share this namespace only with its host'];
  };
}

/** NVIDIA's runtime takes the GPUs from a variable. */
function readRuntime(field: Field, service: Field): ReturnType<Reader> {
  if (field.text() === 'runc') return [];
  if (field.text() !== 'nvidia') return ["Dynos use the Engine's default runtime"];
  const { gpus, deploy } = service.map();
  const reserved = new Field(deploy).get('resources').get('reservations').get('devices');
  if ((gpus ?? reserved.value) !== null) return [];
  const visible = service.get('environment').get('NVIDIA_VISIBLE_DEVICES').text() ?? 'all';
  if (['', 'void', 'none'].includes(visible)) return [];
  return [{ kind: 'gpus', which: visible === 'all' ? visible : `device=${visible}` }];
}

function readGpus(item: Field, index: number): Privilege | string {
  if (index > 0) return 'Only the first request for GPUs applies';
  const asked = item.get('capabilities').texts();
  if ((item.get('driver').text() || 'nvidia') !== 'nvidia' || asked.includes('tpu')) return ONLY_NVIDIA;
  const ids = item.get('device_ids').texts();
  const count = (item.get('count').text() ?? 'all').replace(/^-1$/, 'all');
  const capabilities = GPU_CAPABILITIES.filter((name) => asked.includes(name));
  return {
    kind: 'gpus',
    which: ids.length > 0 ? `device=${ids.join(',')}` : count,
    ...(capabilities.length > 0 && { capabilities }),
  };
}
