/* Tells users what happens to the data of a dyno that ends, and how to get it back. */
import type { DynoId } from '../../ids.ts';
import { uuidOf } from '../../lib/names/uuid-of.ts';
import { type Loss, type TrashedData, type UnkeptData, unkeptPaths } from '../../lib/reports/unkept-data.ts';
import { listSome } from '../../lib/text/list-some.ts';
import { visibleText } from '../../lib/text/visible-text.ts';

/** The data of a dyno that has ended, or a forecast for one that runs. */
export type DynoFate = TrashedData & {
  readonly dyno: DynoId;
  readonly type: string;
  readonly index: number;
  /** `displaced`: it was in the trash, until other dynos of its type ended. */
  readonly state: 'running' | 'ended' | 'displaced';
  /** The time since its start. It orders dynos of one name. */
  readonly ageMs?: number | undefined;
};

export type EndedDataResource = {
  readonly dyno: string;
  /** `pending`: the dyno still runs, or its data is being copied. `lost`: the trash gets none of it. */
  readonly state: 'pending' | 'kept' | 'lost';
  /** The id for `/kith/copies`, which works once the state is `kept`. */
  readonly copy: string | null;
  /** For a person, with the command that brings the data back. */
  readonly lines: readonly string[];
};

const WHY: Readonly<Record<Loss, string>> = {
  too_large: 'the trash takes at most 1 GB of a dyno',
  no_room: "its host's disk has no room above its reserve",
  unreadable: 'its host could not read the files',
  unlisted: 'they are too many, or their names are not plain UTF-8',
};

/** Follows from the dyno alone, so that a command can name the copy before it exists. */
export function dynoCopyId(dyno: DynoId): string {
  return uuidOf('dyno-copy', dyno).replaceAll('-', '').slice(0, 10);
}

/** @param into a mounted volume that is in the way, whose files the command replaces */
export function restoreCommand(copy: string, app: string, into?: string): string {
  return into === undefined
    ? `kith backups:restore ${copy} -a ${app}`
    : `kith backups:restore ${copy} --into ${app}/${into}`;
}

type Situation = {
  /** The volume in which the dynos now find these paths. It has the live data, so no line advises to replace it. */
  readonly volume?: string | undefined;
  /** The command that has just mounted that volume does name the way back. */
  readonly isJustMounted?: boolean | undefined;
  /** Tells it from other dynos of its name. */
  readonly which?: string | undefined;
};

export function endedDataResource(
  app: string,
  fate: DynoFate,
  { volume, isJustMounted = false, which }: Situation = {},
): EndedDataResource {
  const { kept, state } = fate;
  const [dyno, copy] = [`${fate.type}.${fate.index}`, dynoCopyId(fate.dyno)];
  const shown = which === undefined ? dyno : `${dyno} (${which})`;
  const losses = lossLines(shown, fate, state === 'running');
  if (kept.length === 0) return { dyno, state: 'lost', copy: null, lines: losses };
  if (state === 'displaced') {
    const line = `Not kept from ${shown}: ${describeData(kept)}, because the trash has no room for more copies of ${fate.type}.`;
    return { dyno, state: 'lost', copy: null, lines: [line, ...losses] };
  }
  const shownState = state === 'running' ? 'pending' : 'kept';
  if (volume !== undefined && !isJustMounted) {
    const line = `The app now uses volume ${volume}. What ${shown} had in its place ${state === 'running' ? 'goes to' : 'is in'} the trash for a week, as ${copy}.`;
    return { dyno, state: shownState, copy, lines: [line, ...losses] };
  }
  const way =
    volume === undefined
      ? 'into a volume where it then stays'
      : `in place of the files in volume ${volume}, which then go to the trash`;
  const lines = [
    state === 'running'
      ? `${shown} has data outside a volume, which new dynos do not get: ${describeData(kept)}. When it stops, that goes to the trash for a week.`
      : `${shown} had data outside a volume, which new dynos do not get: ${describeData(kept)}. It is kept in the trash for a week.`,
    `To get it back${state === 'running' ? ' then' : ''}, ${way}: ${restoreCommand(copy, app, volume)}`,
    ...(fate.isLeft === true
      ? ['The files stay in the ended dyno until its host has had the time and the room to copy them.']
      : []),
  ];
  return { dyno, state: shownState, copy, lines: [...lines, ...losses] };
}

/** @param keepCommand moves the database of a running dyno into a volume, if one has a database */
export function oneOffLines(app: string, fate: DynoFate, keepCommand: string | undefined): readonly string[] {
  const dyno = `${fate.type}.${fate.index}`;
  const all = [...fate.kept, ...fate.lost.map(({ data }) => data)];
  const place = fate.state === 'running' ? 'goes to the trash' : 'is kept in the trash';
  return [
    `${dyno} wrote to ${describeData(all)} outside a volume. That was its own copy, so the web dyno and other dynos do not see the change.`,
    ...(keepCommand === undefined
      ? []
      : [`To change the app's own data, run this and then repeat your command: ${keepCommand}`]),
    ...(fate.kept.length === 0
      ? []
      : [
          `The copy ${place} for a week. To give it to the app in a volume${keepCommand === undefined ? '' : ', in place of its own data'}: ${restoreCommand(dynoCopyId(fate.dyno), app)}`,
        ]),
    ...lossLines(dyno, fate, false),
  ];
}

/** For the list of copies. */
export function summaryOfTrashed({ kept, lost, isLeft }: TrashedData = { kept: [], lost: [] }): string {
  if (isLeft === true)
    return `Data of an ended dyno, not yet copied out of it: ${describeData(lost.map(({ data }) => data))}`;
  const paths = kept.flatMap((data) => (data.isWhole ? data.folder : unkeptPaths(data))).map(visibleText);
  const shown =
    paths.length === 0 ? '' : `: ${paths.slice(0, 3).join(', ')}${paths.length > 3 ? ' and more' : ''}`;
  const lacks = lost[0] && `. Not kept: ${describeData([lost[0].data])}, because ${WHY[lost[0].why]}`;
  return `Data of an ended dyno${shown}${lacks ?? ''}`;
}

export function lossLines(dyno: string, { lost }: TrashedData, isForecast: boolean): readonly string[] {
  return [...Map.groupBy(lost, ({ why }) => why)].map(([why, group]) => {
    const data = describeData(group.map((each) => each.data));
    const what = why === 'unlisted' ? `further databases beside ${data}` : data;
    return `${isForecast ? `Lost when ${dyno} stops` : `Not kept from ${dyno}`}: ${what}, because ${WHY[why]}.`;
  });
}

export function describeData(all: readonly UnkeptData[]): string {
  const name = (kind: string, isFolder: boolean): readonly string[] => {
    const paths = all
      .filter(({ databases }) => (databases.length === 0) === isFolder)
      .flatMap(unkeptPaths)
      .map((path) => `"${visibleText(path)}"`);
    return paths.length === 0 ? [] : [`the ${kind}${paths.length > 1 ? 's' : ''} ${listSome(paths)}`];
  };
  return [...name('SQLite database', false), ...name('folder', true)].join(', and ');
}
