/*
 * Release commands, jobs and `kith run` work on the app's data, so they borrow the volumes of `web`. Only one-off dynos
 * borrow: a Procfile's own type named `scheduler` or `run` gets what is mounted for it.
 */
import type { ProcessType } from '../../ids.ts';
import { isWithin } from '../../lib/limits/mount-paths.ts';
import type { App } from '../apps/app-types.ts';
import { grantedPaths } from '../containers/privileges.ts';
import { ONE_OFF_TYPES } from '../jobs/one-off-types.ts';
import { RELEASE_TYPE } from '../releases/release-status.ts';
import type { SlugRef } from '../releases/release-types.ts';
import type { View } from '../view.ts';
import { writerOf } from './holders.ts';
import { mountedBy, type Mounted } from './shares.ts';

type Apps = Pick<View, 'apps'>;

/** A one-off dyno, with the slug of its release. */
export type Borrower = {
  readonly app: App;
  readonly type: string;
  readonly slug: SlugRef | null;
  /** It is one of Kith's own commands, such as a database shell, which must work without the volumes' host. */
  readonly isTool?: boolean | undefined;
};

export const POSTDEPLOY_TYPE = 'postdeploy';
const BORROWERS = [...ONE_OFF_TYPES, POSTDEPLOY_TYPE];

/**
 * What a one-off dyno mounts: the volumes of its type, or else borrowed ones.
 * @param haveUpgraded whether all hosts lend. An older one may choose the dyno's host or run it, so all must agree.
 */
export function mountedByOneOff(view: Apps, borrower: Borrower, haveUpgraded: boolean): readonly Mounted[] {
  const { app, type } = borrower;
  const own = mountedBy(view, app, type);
  if (own.length > 0 || !BORROWERS.includes(type)) return own;
  const kept = ofMainType(app, (each) =>
    mountedBy(view, app, each).filter(({ share, volume }) => share === null && volume?.links !== undefined),
  );
  if (!haveUpgraded || !borrowsAll(borrower)) return type === 'run' || type === RELEASE_TYPE ? kept : [];
  const main = ofMainType(app, (each) =>
    // The files of a replicated database server change only through the server.
    mountedBy(view, app, each).filter(({ volume }) => volume?.replication === undefined),
  );
  // A database that was kept from another type's dyno needs its migrations too.
  const others = kept.filter(({ volume }) => main.every((each) => each.volume !== volume));
  return [...others, ...main.filter((each) => others.every((other) => fitTogether(each, other)))];
}

function borrowsAll({ app, type, slug, isTool }: Borrower): boolean {
  // Its entrypoint may start a second server on the files.
  const isPulled = [slug, ...Object.values(slug?.images ?? {})].some((each) => each?.origin !== undefined);
  // A folder or device may be on another host than the volumes.
  const hasOwnPaths = grantedPaths(app.containers.get(type as ProcessType)).length > 0;
  return isTool !== true && !isPulled && !hasOwnPaths;
}

/** The result for `web`, or else for the first type by name that has one. */
function ofMainType(app: App, find: (type: string) => readonly Mounted[]): readonly Mounted[] {
  const mounts = [
    ...app.volumes.values().flatMap(({ mount }) => (mount ? [mount] : [])),
    ...app.shares.values(),
  ];
  // A volume that is mounted for jobs alone is not meant for other commands.
  const types = mounts.map(({ type }): string => type).filter((type) => !BORROWERS.includes(type));
  return ['web', ...types.sort()].map(find).find((found) => found.length > 0) ?? [];
}

function fitTogether(a: Mounted, b: Mounted): boolean {
  const areOnOneHost = a.volume !== null && b.volume !== null && writerOf(a.volume) === writerOf(b.volume);
  return areOnOneHost && !isWithin(a.path, b.path) && !isWithin(b.path, a.path);
}
