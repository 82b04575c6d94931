import type { PeerId } from '../../../ids.ts';
import type { MirrorTurn } from './mirror-state.ts';
import { dueHome } from '../due-home.ts';

/** Long enough for a slow reboot, since a new mirror copies all files. */
const NEW_HOLDER_MS = 10 * 60_000;
/** A deleted data directory does not come back as a host does. A disk that is mounted again has this long. */
const MISSING_MS = 30_000;

/** A host that a user named keeps the mirror, however long it is off. */
export function chooseHolder({ state, world, span }: MirrorTurn): PeerId | null {
  if (!world.wish.isOn) return null;
  const tied = world.tiedHolder();
  const holder = state.votes.roles.follower?.peer;
  if (tied !== undefined) return tied ?? holder ?? null;
  const hosts = world.hosts();
  const named = world.wish.peer;
  if (named !== null && hosts.includes(named)) return named;
  const home = dueHome(world, span, holder);
  if (home !== undefined && hosts.includes(home)) return home;
  const known = holder ?? world.previous();
  if (known === null || world.verdictOf(known) === 'removed') return hosts[0] ?? null;
  const former = world.previous();
  const isNew =
    known !== named &&
    !world.isComplete(known) &&
    world.fedAgeMs(state.votes.roles.follower?.copy ?? '') === null;
  // A former mirror that returns needs only the changes.
  if (isNew && former !== null && world.isComplete(former) && hosts.includes(former)) return former;
  const awayMs = span('holder away', known !== named && !hosts.includes(known));
  const waitMs = world.troubleOf(known) === 'missing' ? MISSING_MS : NEW_HOLDER_MS;
  return awayMs >= waitMs ? (hosts[0] ?? known) : known;
}
