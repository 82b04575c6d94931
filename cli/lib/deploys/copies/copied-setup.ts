import { showPrivilege } from '../../../../src/api/dynos/privilege-settings.ts';
import {
  privilegeOf,
  writtenPrivilege,
  type KithField,
  type KithFields,
} from '../../../../src/deploys/setups/kith-fields.ts';
import { breaksIsolation, OPEN_COPY } from '../../../../src/ledger/apps/isolation.ts';
import { shortName } from '../../../../src/lib/names/short-name.ts';

/** The names of the copies, by those of their originals. */
export type CopyNames = ReadonlyMap<string, string>;

export type CopiedSetup = {
  readonly kith: KithFields;
  /** For the volumes that stand for those of apps outside the copy, the original's `APP/NAME`. */
  readonly borrowed: Readonly<Record<string, string>>;
  /** What the copy lacks, as words of a list. */
  readonly left: readonly string[];
};

/** Leaves out what only one app can have, and what would mix the copy's output with the original's. */
export function withoutClashes(kith: KithFields): KithFields {
  const {
    domains = [],
    certs_auto: _certs,
    hsts: _hsts,
    published_ports: _published,
    internal_ports: _internal,
    backups: _backups,
    drains: _drains,
    https,
    routing = {},
    volumes = {},
    features = [],
    ...rest
  } = kith;
  return {
    ...rest,
    // Browsers may trust only the certificates of the original's domains.
    ...(domains.length === 0 && https !== undefined && { https }),
    routing: Object.fromEntries(Object.entries(routing).filter(([key]) => !/^(?:redirect|path):/.test(key))),
    volumes: Object.fromEntries(
      Object.entries(volumes).map(([name, { replicate: _replicate, ...volume }]) => [name, volume]),
    ),
    features: features.filter((name) => name !== OPEN_COPY),
  };
}

/** The set-up of an app's copy in the group `group`. It refers only to other copies, except in a rule for logins. */
export function copiedSetup(original: KithFields, group: string, names: CopyNames): CopiedSetup {
  const { image: _image, names: service, ...kith } = withoutClashes(original);
  const volumes = { ...kith.volumes };
  const borrowed: Record<string, string> = {};
  const left = lostThings(original);
  const shares = (kith.shares ?? []).map((share) => {
    const [name = '', owner] = share.volume.split('/').toReversed();
    if (owner === undefined) return share;
    if (names.has(owner)) return { ...share, volume: `${names.get(owner)}/${name}` };
    const own = shortName(`${owner}-${name}`);
    volumes[own] = {};
    borrowed[own] = share.volume;
    return { ...share, volume: own };
  });
  const containers: Record<string, KithField<'containers'>[string]> = {};
  for (const [type, { privileges = [], ...settings }] of Object.entries(kith.containers ?? {})) {
    const kept = privileges.map(privilegeOf).flatMap((each) => {
      const lender = each.kind === 'network_of' ? names.get(each.app) : undefined;
      if (each.kind === 'network_of' && lender !== undefined) return { ...each, app: lender };
      if (each.kind !== 'network_of' && !breaksIsolation(each)) return each;
      left.push(showPrivilege(each).join('='));
      return [];
    });
    containers[type] = { ...settings, privileges: kept.map(writtenPrivilege) };
  }
  const pins = Object.entries(kith.pins ?? {}).map(([type, { peer }]) => [type, { peer }] as const);
  const networks = service?.networks?.flatMap((name) =>
    name.startsWith(`${service.group}_`) ? group + name.slice(service.group.length) : [],
  );
  return {
    kith: {
      ...kith,
      volumes,
      shares,
      containers,
      pins: Object.fromEntries(pins),
      ...(service && { names: { ...service, group, networks } }),
    },
    borrowed,
    left,
  };
}

function lostThings({
  domains = [],
  published_ports = [],
  drains = [],
  pins = {},
  names,
}: KithFields): string[] {
  const networks = names?.networks?.filter((name) => !name.startsWith(`${names.group}_`)) ?? [];
  return [
    ...domains.map((name) => `domain ${name}`),
    ...published_ports.map(({ port }) => `port ${port}`),
    ...drains.map((host) => `drain to ${host}`),
    ...networks.map((name) => `network ${name}`),
    ...Object.values(pins).flatMap(({ devices = [] }) => devices.map((path) => `device ${path}`)),
  ];
}
