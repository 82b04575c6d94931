import {
  EXTRA_HOSTS_MAX,
  HOST_GATEWAY,
  HOST_NAME,
  isExtraHost,
  normalExtraHost,
  splitExtraHost,
} from '../../../../../src/ledger/containers/extra-hosts.ts';
import { networkModeOf } from '../../../../../src/ledger/containers/network-mode.ts';
import type { Field } from '../file/field.ts';
import { isList, isMap, type Tree } from '../file/tree.ts';
import type { Planning, ServicePlan } from './plan-types.ts';

type Planned = Omit<ServicePlan, 'sealed'>;

/** The host's address on Docker's default bridge, which files from before `host-gateway` spell out. */
const USUAL_GATEWAY = /:172\.17\.0\.1$/;

/** Adds `extra_hosts`, and asks to open the host if the service has a name for it. */
export function withExtraHosts(plan: Planned, service: Field, planning: Planning): Planned {
  const { tag } = networkModeOf({ ...plan, isOffline: plan.settings.offline === true });
  if (tag === 'sidecar') return plan;
  const field = service.get('extra_hosts');
  const entries = readEntries(field, planning);
  const named =
    entries.length === 0 ? plan : { ...plan, settings: { ...plan.settings, extra_hosts: entries } };
  if (tag !== 'own' || !namesHost(plan, entries)) return named;
  const privilege = { kind: 'host_ports' } as const;
  if (planning.ask({ service: plan.service, kind: 'network', key: 'host ports', privilege }))
    return { ...named, privileges: [...plan.privileges, privilege] };
  planning.note(
    entries.length === 0 ? service.get('environment') : field,
    "The service cannot reach its host's own programs. To allow that, an admin adds --allow network",
  );
  return named;
}

/** Docker Desktop always defines the name, so files that were written for it use the name without an entry. */
function namesHost({ config, command, settings }: Planned, entries: readonly string[]): boolean {
  const hosts = entries.map(splitExtraHost);
  if (hosts.some(({ address }) => address === HOST_GATEWAY)) return true;
  return (
    hosts.every(({ name }) => name !== HOST_NAME) &&
    [...Object.values(config), ...(command ?? []), ...(settings.entrypoint ?? [])].some((text) =>
      text.includes(HOST_NAME),
    )
  );
}

/** A malformed entry gives a note rather than an error, because the service can run without it. */
function readEntries(field: Field, { note }: Planning): string[] {
  field.settle();
  const all = textsOf(field.value).map((text) =>
    normalExtraHost(text).replace(USUAL_GATEWAY, `:${HOST_GATEWAY}`),
  );
  for (const entry of all)
    if (!isExtraHost(entry))
      note(
        field,
        `Ignored ${JSON.stringify(entry)}. Expected a name and an IP address, as in nas:192.168.1.5`,
      );
  const valid = [...new Set(all.filter(isExtraHost))];
  if (valid.length > EXTRA_HOSTS_MAX) note(field, `Only the first ${EXTRA_HOSTS_MAX} entries apply`);
  return valid.slice(0, EXTRA_HOSTS_MAX);
}

/** In a map, a name can have a list of addresses. */
function textsOf(value: Tree): readonly string[] {
  if (isList(value)) return value.flatMap(textsOf);
  if (isMap(value))
    return Object.entries(value).flatMap(([name, each]) =>
      textsOf(each).map((address) => `${name}:${address}`),
    );
  return value === null ? [] : [value];
}
