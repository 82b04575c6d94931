import { isWithin } from '../../../../../src/lib/limits/mount-paths.ts';
import { MOUNTS_MAX } from '../../../../../src/ledger/volumes/mount-rules.ts';
import { CliError } from '../../../line/cli-error.ts';
import type { Plan, ServicePlan } from '../plan/plan-types.ts';
import type { LiveApp } from './live-app.ts';
import { VolumeHomes, type Home, type Mount } from './volume-homes.ts';

/** The volumes of one service. */
export type Storage = {
  /** Ordinary mounts of the volumes that this app owns. */
  readonly mounts: readonly Mount[];
  /** All other mounts: of other apps' volumes, read-only, nested or repeated. */
  readonly shares: readonly Mount[];
  /** The volumes that this service's steps create and fill. Each belongs to it, unless the owner is not in this run. */
  readonly tended: readonly Home[];
  /** The host of the existing volumes of this service, and of all that share volumes with it. */
  readonly stored: string | null;
  /** The host that one of these services is pinned to, or is about to be. */
  readonly pinned: string | null;
  /** The names of these services. */
  readonly circle: readonly string[];
};

export type Placed = Storage & { readonly service: ServicePlan };

type Hosts = Pick<Storage, 'stored' | 'pinned' | 'circle'>;
type User = { readonly service: ServicePlan; readonly all: readonly Mount[] };

/**
 * Decides which app owns each volume, and which services need the same host.
 * @throws CliError if services cannot share their volumes
 */
export function planStorage(plan: Plan, apps: readonly LiveApp[], isSplit: boolean): readonly Placed[] {
  const found = new VolumeHomes(plan, apps, isSplit);
  const users = plan.services.map((service) => ({ service, all: found.mountsOf(service) }));
  const homes = [...new Map(users.flatMap(({ all }) => all.map(({ home }) => [idOf(home), home]))).values()];
  for (const home of homes) mustNotRunAsOrphan(home, plan, apps);
  const usersOf = Map.groupBy(
    users.flatMap((user) => user.all.map(({ home }) => ({ user, id: idOf(home) }))),
    ({ id }) => id,
  );
  const sharers = (home: Home): readonly User[] => usersOf.get(idOf(home))?.map(({ user }) => user) ?? [];
  const byApp = new Map(users.map((user) => [user.service.app, user]));
  const tended = Map.groupBy(homes, (home) => byApp.get(home.app) ?? sharers(home)[0]);
  const hosts = new Map<User, Hosts>();
  const hostsFor = (user: User): Hosts => {
    const circle = circleOf(user, users, sharers);
    const shared = hostsOf(circle, apps);
    for (const member of circle) hosts.set(member, shared);
    return shared;
  };
  return users.map((user) => ({
    service: user.service,
    ...kindsOf(user),
    tended: tended.get(user) ?? [],
    ...(hosts.get(user) ?? hostsFor(user)),
  }));
}

function idOf({ app, name }: Home): string {
  return `${app}/${name}`;
}

function kindsOf({ service, all }: User): Pick<Storage, 'mounts' | 'shares'> {
  const mounts: Mount[] = [];
  for (const mount of all) {
    const { home, path, isReadOnly } = mount;
    const isFirst = mounts.every((other) => other.home.name !== home.name && !isWithin(other.path, path));
    if (home.app === service.app && !isReadOnly && isFirst && mounts.length < MOUNTS_MAX) mounts.push(mount);
  }
  return { mounts, shares: all.filter((mount) => !mounts.includes(mount)) };
}

/** The services that shared volumes or networks connect with this one, itself included. */
function circleOf(
  first: User,
  users: readonly User[],
  sharers: (home: Home) => readonly User[],
): readonly User[] {
  const circle = new Set([first]);
  const seen = new Set<string>();
  for (const { all, service } of circle) {
    for (const other of users)
      if (joins(service, other.service) || joins(other.service, service)) circle.add(other);
    for (const { home } of all) {
      if (!seen.has(idOf(home))) for (const other of sharers(home)) circle.add(other);
      seen.add(idOf(home));
    }
  }
  return users.filter((user) => circle.has(user));
}

function joins({ privileges }: ServicePlan, lender: ServicePlan): boolean {
  return privileges.some((each) => each.kind === 'network_of' && each.app === lender.service);
}

function hostsOf(circle: readonly User[], apps: readonly LiveApp[]): Hosts {
  const members = circle.map(({ service, all }) => {
    const live = apps.find(({ app }) => app === service.app);
    const byHand = live?.volumes.filter(({ name, mount }) => mount && !live.marker.volumes.includes(name));
    const volumes = [...all.flatMap(({ home }) => home.live ?? []), ...(byHand ?? [])];
    const pin = live?.formation.find((entry) => entry.pin !== undefined)?.pin?.peer.name;
    return { volumes, wanted: service.peer, pin };
  });
  const volumes = members.flatMap((member) => member.volumes);
  const wanted = [...new Set(members.flatMap((member) => member.wanted ?? []))];
  const [first] = volumes;
  const other = volumes.find(({ peer }) => peer.id !== first?.peer.id);
  const names = circle.map(({ service }) => service.service).join(', ');
  if (first !== undefined && other !== undefined) {
    throw new CliError(
      `The volumes of ${names} must be on one host, but "${first.name}" is on ${first.peer.name} and "${other.name}" on ${other.peer.name}`,
      { hint: `Move one: kith volumes:move ${other.name} ${first.peer.name} -a ${other.app.name}` },
    );
  }
  if (wanted.length > 1) {
    throw new CliError(`The services ${names} share volumes, so they cannot run on ${wanted.join(' and ')}`, {
      hint: 'Set the same x-kith.peer, or add --split-volumes if separate copies will do',
    });
  }
  return {
    stored: first?.peer.name ?? null,
    pinned: wanted[0] ?? members.find(({ pin }) => pin)?.pin ?? null,
    circle: circle.map(({ service }) => service.service),
  };
}

/** After a service is renamed, two databases would otherwise write to the same files. */
function mustNotRunAsOrphan(
  { live, store }: Home,
  { project, declared }: Plan,
  apps: readonly LiveApp[],
): void {
  const orphan = apps.find(
    ({ marker, formation, volumes, shares }) =>
      !declared.includes(marker.service) &&
      formation.some(({ quantity }) => quantity > 0) &&
      [...volumes.filter(({ mount }) => mount !== null), ...shares.map(({ volume }) => volume)].some(
        (volume) => live !== null && volume?.id === live.id,
      ),
  );
  if (orphan === undefined) return;
  const { service } = orphan.marker;
  throw new CliError(
    `The service ${service} is no longer in the file, but still runs with ${store?.key ?? live?.name}. Nothing was changed`,
    { hint: `Stop it, then repeat the command: kith compose:down ${service} -p ${project}` },
  );
}
