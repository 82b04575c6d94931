import type { OpId } from '../../ids.ts';
import type { Roles } from './roles-types.ts';
import { isNewer, supersedes } from './roles.ts';
import type { Volume, VolumePlace } from './volume-types.ts';

type Line = { readonly base: string; readonly roles: Roles; readonly by: OpId };

/** The newest roles of each line. A move or a forced promotion begins a line, and the old one may go on behind a split. */
export type RoleLines = ReadonlyMap<string, Line>;

export function withRoles(lines: RoleLines, line: Line): RoleLines {
  const { base, roles, by } = line;
  const key = `${base} ${roles.term} ${roles.founder}`;
  const known = lines.get(key);
  const wins =
    known === undefined ||
    supersedes(roles, known.roles) ||
    (!supersedes(known.roles, roles) && by > known.by);
  return wins ? new Map(lines).set(key, line) : lines;
}

export function newestRoles(lines: RoleLines, base: string): Roles | undefined {
  return [...lines.values()]
    .flatMap((line) => (line.base === base ? line.roles : []))
    .sort((a, b) => (isNewer(a, b) ? -1 : 1))[0];
}

export function rolesView(lines: RoleLines, base: string): Partial<Volume> {
  const roles = newestRoles(lines, base);
  return roles ? { roles, place: { peer: roles.primary.peer, copy: roles.primary.copy }, ready: true } : {};
}

/**
 * @param from the place that the latest move replaced
 * @param abandoned see `Succession`
 */
export function overruledSeats(
  lines: RoleLines,
  base: string,
  from: VolumePlace | undefined,
  abandoned: ReadonlySet<string>,
): readonly string[] {
  const all = [...lines.values()];
  const roles = newestRoles(lines, base);
  // The writes of these copies went on into the current line, or were replaced on purpose.
  const continued = [roles?.primary.copy, roles?.term ? roles.founder : undefined, from?.copy];
  const left = all.map((line) => line.roles.primary.copy).filter((copy) => !continued.includes(copy));
  // A former follower may be newer than the backup that ended its line.
  const stranded = all.flatMap((line) => (line.base === base ? [] : (line.roles.former?.copy ?? [])));
  // An abandoned primary may never return, and its follower then has the last writes.
  const orphaned = all.flatMap(({ roles: { primary, follower } }) =>
    abandoned.has(primary.copy) ? (follower?.copy ?? []) : [],
  );
  return [...left, ...stranded, ...orphaned, ...all.flatMap((line) => line.roles.overruled)];
}
