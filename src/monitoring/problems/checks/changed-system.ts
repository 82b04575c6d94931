/*
 * Process dynos run on the host's own system. When that changes, each slug from before is in doubt until one of its
 * dynos has started anew and stayed up. If it fails meanwhile, the change is the likely cause.
 */
import { liveApps } from '../../../api/app.ts';
import type { DynoFact, PeerFacts } from '../../../facts.ts';
import { parseSlotKey } from '../../../ids.ts';
import { latestSlugs } from '../../../ledger/reach.ts';
import { currentSlug } from '../../../ledger/releases/current-release.ts';
import type { App } from '../../../ledger/apps/app-types.ts';
import type { View } from '../../../ledger/view.ts';
import { isKithServer } from '../../../lib/databases/servers.ts';
import { CRASHES_FORGIVEN_MS } from '../../../lib/limits/crashes.ts';
import type { Problem } from '../problem-types.ts';
import { problem } from '../problem.ts';

export type SystemRecord = {
  /** Such as `Debian GNU/Linux 13`. */
  readonly system: string;
  /** `at` is when the host noticed it, by its own clock. `slugs` are those in doubt. */
  readonly change?: { readonly from: string; readonly at: number; readonly slugs: readonly string[] };
};

/** Reads the text of os-release(5). Null for a system without versions. */
export function parseSystem(text: string): string | null {
  const fields = ['NAME', 'VERSION_ID'].map(
    (key) => new RegExp(`^${key}=["']?([^"'\\n]{1,60})`, 'm').exec(text)?.[1],
  );
  return fields.includes(undefined) ? null : fields.join(' ');
}

/** Returns the same record if there is nothing new to store. */
export function nextSystemRecord(
  record: SystemRecord | null,
  system: string,
  view: View,
  own: PeerFacts,
  now: number,
): SystemRecord {
  if (record === null) return { system };
  if (record.system !== system) {
    const slugs = liveApps(view)
      .flatMap(latestSlugs)
      .map(({ id }) => id);
    return { system, change: { from: record.system, at: now, slugs } };
  }
  const { change } = record;
  if (change === undefined) return record;
  const proven = new Set<string | undefined>(
    own.dynos
      .filter(
        ({ phase, since }) => phase === 'up' && since >= change.at && now - since >= CRASHES_FORGIVEN_MS,
      )
      .map(({ app, release }) => view.apps.get(app)?.releases.get(release)?.slug?.id),
  );
  for (const app of failingApps(view, own)) proven.delete(currentSlug(app)?.id);
  const slugs = change.slugs.filter((id) => !proven.has(id));
  return slugs.length === change.slugs.length ? record : { system, change: { ...change, slugs } };
}

export function changedSystem(record: SystemRecord | null, view: View, own: PeerFacts): readonly Problem[] {
  if (record?.change === undefined) return [];
  const { from, slugs } = record.change;
  const broken = failingApps(view, own).filter((app) => slugs.includes(currentSlug(app)?.id ?? ''));
  if (broken.length === 0) return [];
  const names = (isServer: boolean): readonly string[] =>
    broken.filter((app) => isKithServer(app) === isServer).map(({ name }) => name);
  return [
    problem('system_changed', {
      host: own.name,
      from,
      to: record.system,
      apps: names(false),
      servers: names(true),
    }),
  ];
}

/** Includes those whose dynos have left this host because they kept crashing. */
function failingApps(view: View, { dynos, shy, checkProblems }: PeerFacts): readonly App[] {
  // A server with a follower stays alive without its programs, and reports a problem instead.
  const fails = ({ dyno, phase, crashes, replica }: DynoFact): boolean =>
    (phase !== 'up' && (crashes > 0 || checkProblems?.[dyno] !== undefined)) ||
    (replica?.problem !== undefined && replica.fault !== 'damaged' && !replica.isOpen);
  const ids = new Set([
    ...dynos
      .filter((each) => each.release === view.apps.get(each.app)?.current && fails(each))
      .map(({ app }) => app),
    ...shy.filter((slot) => !dynos.some((each) => each.slot === slot)).map((slot) => parseSlotKey(slot).app),
  ]);
  return liveApps(view).filter(({ id }) => ids.has(id));
}
