import type { DynoFact } from '../../facts.ts';
import type { PeerId } from '../../ids.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { RELEASE_TYPE } from '../../ledger/releases/release-status.ts';
import { MOUNTS_MAX } from '../../ledger/volumes/mount-rules.ts';
import type { Volume } from '../../ledger/volumes/volume-types.ts';
import { isWithin } from '../../lib/limits/mount-paths.ts';
import { pathIn, UNKEPT_NAMES_MAX, unkeptPaths, type UnkeptData } from '../../lib/reports/unkept-data.ts';
import { listSome } from '../../lib/text/list-some.ts';
import { visibleText } from '../../lib/text/visible-text.ts';
import { type DynoFate, type EndedDataResource, endedDataResource, oneOffLines } from './ended-data.ts';

/** A running dyno with data outside its volumes. */
export type UnkeptDyno = Pick<DynoFact, 'dyno' | 'app' | 'type' | 'index'> & {
  readonly peer: PeerId;
  readonly unkept: readonly UnkeptData[];
  /** The paths that its next restart moves into volumes. See `withMoving`. */
  readonly moving?: readonly string[];
};

/** The data that the dynos of one process type lose when they stop. */
export type UnkeptResource = {
  /** The dyno whose files `command` keeps. */
  readonly dyno: string;
  /** Its SQLite databases, and its image's `VOLUME` paths without a mount. */
  readonly paths: readonly string[];
  /** Other dynos of its type that have such files of their own. */
  readonly others: readonly string[];
  /** A free name for the volume. */
  readonly volume: string;
  readonly message: string;
  readonly command: string;
};

/** One volume that takes over a dyno's data. */
export type KeepPlan = {
  readonly name: string;
  readonly data: UnkeptData;
  readonly path: string;
  readonly links: readonly string[];
};

/** The dynos that are up, by the facts of live peers. */
export function unkeptDynos(peers: readonly PeerStatus[]): readonly UnkeptDyno[] {
  return peers.flatMap(({ peer, verdict, facts }) =>
    (verdict === 'alive' ? (facts?.dynos ?? []) : []).flatMap(({ dyno, app, type, index, phase, unkept }) =>
      unkept === undefined || phase !== 'up' ? [] : { peer, dyno, app, type, index, unkept },
    ),
  );
}

export function unkeptName({ type, index }: UnkeptDyno): string {
  return `${type}.${index}`;
}

export function unkeptResources(app: App, all: readonly UnkeptDyno[]): readonly UnkeptResource[] {
  const own = all.filter((each) => each.app === app.id).sort((a, b) => a.index - b.index);
  return [...Map.groupBy(own, ({ type }) => type).values()].flatMap(([first, ...rest]) => {
    if (first === undefined) return [];
    const dyno = unkeptName(first);
    const paths = first.unkept.flatMap(unkeptPaths);
    const others = [...new Set(rest.map(unkeptName))].filter((name) => name !== dyno);
    const volume = freeName(app, first);
    const apart =
      others.length === 0
        ? ''
        : `. Each dyno has its own files: ${listSome([dyno, ...others])} share no data`;
    return {
      dyno,
      paths,
      others,
      volume,
      message: `${dyno} of "${app.name}" has data outside a volume, ${describeFate(first)}${apart}`,
      command: `kith volumes:create ${volume} --from ${dyno} -a ${app.name}`,
    };
  });
}

/** For the end of a deploy. A type whose earlier data is in the trash gets that advice instead. */
export function unkeptLines(
  found: readonly UnkeptResource[],
  ended: readonly EndedDataResource[],
): readonly string[] {
  const typeOf = ({ dyno }: { readonly dyno: string }): string | undefined => dyno.split('.')[0];
  return found
    .filter((each) => !ended.some((old) => old.copy !== null && typeOf(old) === typeOf(each)))
    .flatMap(({ message, command }) => [`${message}.`, `To keep it, run: ${command}`]);
}

/**
 * What the release command wrote outside a volume, for the end of a deploy.
 * @param ended if the app's own rows are in the trash, only their way back is named
 */
export function releaseDataLines(
  app: App,
  fates: readonly DynoFate[],
  ended: readonly EndedDataResource[],
): readonly string[] {
  const fate = fates.findLast(({ type, state }) => type === RELEASE_TYPE && state !== 'displaced');
  const lines = fate === undefined ? [] : oneOffLines(app.name, fate, undefined);
  return ended.some(({ copy }) => copy !== null) ? lines.slice(0, 1) : lines;
}

/** @param type set by a command that has just mounted a volume for this type, and leaves out the other types */
export function endedResources(
  app: App,
  fates: readonly DynoFate[],
  type?: string,
): readonly EndedDataResource[] {
  const sorted = fates
    .filter((fate) => fate.type === (type ?? fate.type) && fate.type !== RELEASE_TYPE)
    .toSorted((a, b) => a.type.localeCompare(b.type) || a.index - b.index || (b.ageMs ?? 0) - (a.ageMs ?? 0));
  return sorted.flatMap((fate) => {
    const [oldest, next] = sorted.filter((other) => other.type === fate.type && other.index === fate.index);
    const which = next === undefined ? undefined : fate === oldest ? 'the older one' : 'a newer one';
    const [holder] = holdersOf(app, fate.type, fate.kept);
    // Only a volume that was made from a dyno's data has `links`. The owner has then chosen among the copies.
    if (type === undefined && holder?.links !== undefined && fate.state !== 'running') return [];
    return endedDataResource(app.name, fate, {
      volume: holder?.name,
      isJustMounted: type !== undefined,
      which,
    });
  });
}

/** The volumes that have taken the place of some of this data. */
export function holdersOf(app: App, type: string, all: readonly UnkeptData[]): readonly Volume[] {
  return all.flatMap((data) => holderOf(app, type, data) ?? []);
}

/** The volume in which the type's dynos now find these paths. */
export function holderOf(app: App, type: string, data: UnkeptData): Volume | undefined {
  const paths = unkeptPaths(data);
  return app.volumes.values().find((volume) => {
    const { mount, links = [] } = volume;
    if (mount?.type !== type) return false;
    return (
      isWithin(mount.path, data.folder) ||
      (links.some((link) => paths.includes(link)) && !isOvertaken(app, volume))
    );
  });
}

/** One volume for each folder. All are made at once, because the first mount replaces the dyno. */
export function planKeep(
  name: string,
  unkept: readonly UnkeptData[],
  format: 'slug' | 'image',
): readonly KeepPlan[] {
  return unkept.map((data, index) => {
    const own = index === 0 ? name : `${name}-${index + 1}`;
    if (data.isWhole) return { name: own, data, path: data.folder, links: [] };
    // Without namespaces, a dyno can mount only below /app. In an image, /app may be another volume.
    const path = `${format === 'slug' ? '/app' : ''}/.volumes/${own}`;
    return { name: own, data, path, links: data.databases.map((each) => pathIn(data.folder, each)) };
  });
}

/**
 * The first mount erases all that the plans leave out, so they must be complete and possible.
 * @param mounted how many other volumes the process type has
 * @param hostFolders the paths of its host folders
 */
export function whyUnkeepable(
  plans: readonly KeepPlan[],
  mounted: number,
  hostFolders: readonly string[],
): string | null {
  if (mounted + plans.length > MOUNTS_MAX)
    return `it needs ${mounted + plans.length} volumes, and a process type can mount ${MOUNTS_MAX}`;
  if (plans.some(({ data }) => data.isPartial === true))
    return `some databases would be lost. They are too many (at most ${UNKEPT_NAMES_MAX} beside code), or their names are not plain UTF-8`;
  const inner = hostFolders.find((folder) => plans.some(({ path }) => isWithin(path, folder)));
  return inner === undefined ? null : `the copy would include the host's files at "${visibleText(inner)}"`;
}

/** A later volume has one of its links, so the dynos would not find the rows in this one. */
export function isOvertaken({ volumes }: App, { links = [], createdAt }: Volume): boolean {
  return volumes
    .values()
    .some(
      (other) =>
        other.mount !== null &&
        other.createdAt > createdAt &&
        links.some((link) => other.links?.includes(link)),
    );
}

function describeFate({ unkept, moving = [] }: UnkeptDyno): string {
  const moved = unkept.filter(({ folder, databases }) => databases.length === 0 && moving.includes(folder));
  const lost = unkept.filter((data) => !moved.includes(data));
  if (lost.length === 0)
    return `which has no backup until its next deploy or restart moves it into one: ${describe(moved)}`;
  const rest = moved.length === 0 ? '' : `. Only the files of ${describe(moved)} move into a volume then`;
  return `which is lost at its next deploy or restart: ${describe(lost)}${rest}`;
}

function describe(unkept: readonly UnkeptData[]): string {
  const quoted = (isDeclared: boolean): readonly string[] =>
    unkept
      .filter(({ databases }) => (databases.length === 0) === isDeclared)
      .flatMap(unkeptPaths)
      .map((path) => `"${visibleText(path)}"`);
  const [databases, declared] = [quoted(false), quoted(true)];
  return [
    ...(databases.length === 0
      ? []
      : [`the SQLite database${databases.length > 1 ? 's' : ''} ${listSome(databases)}`]),
    ...(declared.length === 0 ? [] : [`the image's VOLUME ${listSome(declared)}`]),
  ].join(', and ');
}

/** The name of an interrupted attempt counts as free, so that a repeat continues it. */
function freeName(app: App, { type, peer }: UnkeptDyno): string {
  const taken = [...app.volumes.values()].filter(
    (each) =>
      each.links === undefined || each.mount !== null || each.place.peer !== peer || isOvertaken(app, each),
  );
  return unusedName(app, type, taken);
}

/** A name for a volume of the type, whose variants with a number are free too. */
export function unusedName(
  app: App,
  type: string,
  taken: readonly Volume[] = [...app.volumes.values()],
): string {
  const stem =
    type === 'web'
      ? 'data'
      : `${type
          .toLowerCase()
          .replaceAll(/[^a-z0-9]/g, '')
          .slice(0, 18)}data`;
  for (let number = 1; ; number += 1) {
    const name = number === 1 ? stem : `${stem}${number}`;
    if (!taken.some((each) => each.name === name || each.name.startsWith(`${name}-`))) return name;
  }
}
