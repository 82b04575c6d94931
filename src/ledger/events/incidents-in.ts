import type { Entry, Incident, Timeline } from './event-types.ts';

/** By subject, oldest first. Only a subject's last incident can be open. */
export type IncidentsBySubject = ReadonlyMap<string, readonly Incident[]>;

const CACHE = new WeakMap<readonly Entry[], IncidentsBySubject>();

export function incidentsIn({ incident: lane }: Timeline): IncidentsBySubject {
  const known = CACHE.get(lane);
  if (known !== undefined) return known;
  const records = lane.flatMap(({ record }) => record ?? []);
  const merged = [...Map.groupBy(records, ({ incident }) => incidentKey(incident)).values()].map(merge);
  const found = Map.groupBy(
    merged.sort((a, b) => a.number - b.number),
    ({ subject }) => subject,
  );
  for (const [subject, all] of found)
    found.set(
      subject,
      all.map((each, at) => ({ ...each, to: each.to ?? all[at + 1]?.from ?? null })),
    );
  CACHE.set(lane, found);
  return found;
}

export function incidentKey({ subject, number }: Incident): string {
  return `${subject} ${number}`;
}

/** Covers the time that each host has last recorded, because the sides of a split may have seen different parts. */
function merge(records: readonly NonNullable<Entry['record']>[]): Incident {
  const rank = ({ serial, to }: Incident): number => 2 * serial + Number(to !== null);
  const ordered = records.toSorted((a, b) => rank(a.incident) - rank(b.incident));
  return ordered
    .filter((each) => each === ordered.findLast(({ by }) => by === each.by))
    .map(({ incident }) => incident)
    .reduce((earlier, later) => ({
      ...later,
      from: Math.min(earlier.from, later.from),
      to: later.to === null ? null : Math.max(later.to, earlier.to ?? later.to),
    }));
}

/** A draft replaces the record that it builds on. */
export function withDrafts(recorded: IncidentsBySubject, drafts: readonly Incident[]): IncidentsBySubject {
  if (drafts.length === 0) return recorded;
  const known = new Map(recorded);
  for (const draft of drafts) {
    if (isOvertaken(draft, recorded)) continue;
    const others = (known.get(draft.subject) ?? []).filter(({ number }) => number !== draft.number);
    known.set(
      draft.subject,
      [...others, draft].sort((a, b) => a.number - b.number),
    );
  }
  return known;
}

export function isOvertaken(
  { subject, number, serial, to }: Incident,
  recorded: IncidentsBySubject,
): boolean {
  return (recorded.get(subject) ?? []).some((each) =>
    each.number === number ? each.serial > serial : each.number > number && to === null,
  );
}
