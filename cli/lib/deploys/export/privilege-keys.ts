import type { ContainerResource } from '../../../../src/api/dynos/container.ts';
import { blocksSetuid } from '../../../../src/ledger/containers/privilege-rules.ts';
import { privilegesOf, type PrivilegeOf } from '../../../../src/ledger/containers/privileges.ts';
import { mountText } from '../../../../src/api/dynos/privilege-settings.ts';
import { literal } from './compose-text.ts';

type Settings = Partial<ContainerResource>;

/** The Compose keys for privileges, apart from mounts, GPUs and networks. */
export function privilegeKeys(settings: Settings): object {
  const added = privilegesOf(settings, 'capability').map(({ name }) => name);
  const isPrivileged = privilegesOf(settings, 'privileged').length > 0;
  const options = privilegesOf(settings, 'security_opt').map(({ option }) => option);
  const lists = {
    cap_add: added,
    cap_drop: settings.cap_drop ?? [],
    sysctls: privilegesOf(settings, 'sysctl').map(({ name, value }) => literal(`${name}=${value}`)),
    security_opt: [
      ...(blocksSetuid(settings.privileges ?? [], settings.root === true) ? ['no-new-privileges:true'] : []),
      ...options,
    ],
  };
  return {
    ...Object.fromEntries(Object.entries(lists).filter(([, list]) => list.length > 0)),
    ...Object.fromEntries(privilegesOf(settings, 'host_namespace').map(({ name }) => [name, 'host'])),
    ...(isPrivileged && { privileged: true }),
  };
}

export function systemMounts(settings: Settings): readonly string[] {
  return privilegesOf(settings, 'system_path').map((each) => literal(mountText(each)));
}

/** For the key `deploy`, which older versions of Compose know too. */
export function gpuResources(settings: Settings): object | undefined {
  const devices = privilegesOf(settings, 'gpus').map(deviceOf);
  return devices.length === 0 ? undefined : { resources: { reservations: { devices } } };
}

function deviceOf({ which, capabilities = [] }: PrivilegeOf<'gpus'>): object {
  const [, ids] = which.split('=');
  return {
    driver: 'nvidia',
    capabilities: ['gpu', ...capabilities],
    ...(ids === undefined ? { count: Number(which) || which } : { device_ids: ids.split(',') }),
  };
}
