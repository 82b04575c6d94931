/*
 * An act is one thing that a person did, such as an install. An entry finds its act by the first rule that applies:
 *
 * 1. Its op names the act, as all ops of one command, request or push do.
 * 2. It continues one of the act's `jobs`, such as a restore point or a new add-on.
 * 3. An agent wrote it during the act or just after it, about one of its apps, and for no other user.
 *    This is only likely, so it never applies to a failure, warning or failover.
 *
 * Any other entry begins an act of its own.
 */
import { isKithServer } from '../../lib/databases/servers.ts';
import type { AppId } from '../../ids.ts';
import { isByPerson } from '../../ledger/events/actor.ts';
import type { Deed, Entry } from '../../ledger/events/event-types.ts';
import { compareStamps } from '../../ledger/hlc.ts';
import type { UserEmail } from '../../ledger/values.ts';
import type { View } from '../../ledger/view.ts';

export type Act = {
  /** Oldest first. */
  readonly entries: [Entry, ...Entry[]];
  readonly user: UserEmail | null;
  readonly apps: Set<AppId | undefined>;
  readonly deeds: Set<Deed>;
  /** In wall ms. */
  from: number;
  to: number;
};

/** The time that agents get to follow up on an act, as with the first backup of a new volume. */
const TRAIL_MS = 3 * 60_000;
const ROUTINE_MS = 3_600_000;

/** @returns the acts in the order in which they began */
export function groupEntries(view: View, entries: readonly Entry[]): readonly Act[] {
  const [named, loose] = groupByIds(entries.toSorted(compareStamps));
  const acts = [...named];
  const leading = named.filter(({ deeds }) => deeds.size > 0);
  for (const entry of loose) {
    const isInternal = isOfServer(view, entry);
    const cause = leading.findLast((act) => follows(entry, act, isInternal));
    if (cause !== undefined) {
      cause.entries.push(entry);
      continue;
    }
    const act = begin(entry);
    acts.push(act);
    if (entry.deed !== undefined)
      leading.splice(leading.findLastIndex(({ from }) => from <= act.from) + 1, 0, act);
  }
  for (const act of acts) act.entries.sort(compareStamps);
  return joinRoutine(
    view,
    acts.sort((a, b) => compareStamps(a.entries[0], b.entries[0])),
  );
}

export function isOfServer({ apps }: View, { app, isOfServer: isTagged }: Entry): boolean {
  const found = app === undefined ? undefined : apps.get(app);
  return found === undefined ? isTagged === true : isKithServer(found);
}

function groupByIds(entries: readonly Entry[]): readonly [readonly Act[], readonly Entry[]] {
  const acts = new Set<Act>();
  const loose: Entry[] = [];
  const byId = new Map<string, Act>();
  for (const entry of entries) {
    // A client chooses its id. It must not be able to fold a new admin into an install, or to join another user's act.
    const own = entry.act === undefined ? [] : [`${entry.act} ${entry.app === undefined} ${entry.user}`];
    const ids = [...own, ...(entry.jobs ?? [])];
    if (ids.length === 0) {
      loose.push(entry);
      continue;
    }
    const earlier = (own.length > 0 ? own : ids)
      .flatMap((id) => byId.get(id) ?? [])
      .find(({ user }) => user === null || user === entry.user || !isByPerson(entry));
    earlier?.entries.push(entry);
    const act = earlier === undefined ? begin(entry) : widen(earlier, entry);
    acts.add(act);
    for (const id of ids) byId.set(id, act);
  }
  return [[...acts], loose];
}

function begin(entry: Entry): Act {
  const user = isByPerson(entry) ? entry.user : null;
  return widen({ entries: [entry], user, apps: new Set(), deeds: new Set(), from: Infinity, to: 0 }, entry);
}

function widen(act: Act, { app, apps = [], deed, hlc, tookMs = 0 }: Entry): Act {
  for (const each of [app, ...apps]) act.apps.add(each);
  if (deed !== undefined) act.deeds.add(deed);
  act.from = Math.min(act.from, hlc.ms - tookMs);
  act.to = hlc.ms;
  return act;
}

function follows({ app, deed, hlc, level, type, user }: Entry, act: Act, isInternal: boolean): boolean {
  const trailMs = deed === undefined || isInternal ? TRAIL_MS : 0;
  if (hlc.ms < act.from || hlc.ms > act.to + trailMs) return false;
  if (type === 'failover' || level === 'warning' || level === 'error') return false;
  if (isByPerson({ user }) && !act.entries.some((each) => each.user === user)) return false;
  if (isInternal && act.deeds.has('addon')) return true;
  return app === undefined ? act.deeds.has('found') : act.apps.has(app);
}

/** A night's successful backups share a row, and so does the upkeep of the database servers. */
function joinRoutine(view: View, acts: readonly Act[]): readonly Act[] {
  const kindOf = ({ user, deeds, entries: [first] }: Act): 'backups' | 'upkeep' | null => {
    if (user !== null || deeds.size > 0) return null;
    if (first.type === 'backup' && first.level === 'good') return 'backups';
    return first.type === 'change' && isOfServer(view, first) ? 'upkeep' : null;
  };
  const joined: Act[] = [];
  for (const act of acts) {
    const [last, kind] = [joined.at(-1), kindOf(act)];
    if (last !== undefined && kind !== null && kind === kindOf(last) && act.from - last.from < ROUTINE_MS)
      last.entries.push(...act.entries);
    else joined.push(act);
  }
  return joined;
}
