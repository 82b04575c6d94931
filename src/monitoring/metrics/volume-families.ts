import type { DataLoss } from '../../api/survival/loss-types.ts';
import { family, type Labels, type Point } from './exposition.ts';
import type { LiveCopyResource } from '../../api/survival/live-copy-types.ts';

type WatchedVolume = Pick<DataLoss, 'app' | 'name'> & {
  readonly live_copy?: LiveCopyResource;
};

/** What the caller may view. */
export type WatchedData = {
  readonly volumes: readonly WatchedVolume[];
  readonly losses: readonly DataLoss[];
};

/** The metrics of live copies, and of the newest copy of any kind on another host. */
export function volumeFamilies({ volumes, losses }: WatchedData): readonly string[] {
  const copies = distinct(
    volumes.flatMap(({ app, name, live_copy: copy }) =>
      copy ? { ...copy, labels: { app: app.name, volume: name } } : [],
    ),
  );
  const data = distinct(
    losses.map(({ app, type, name, copy }) => ({ copy, labels: { app: app.name, type, name } })),
  );
  return [
    family(
      'kith_volume_live_copy_age_seconds',
      'Age of a complete live copy.',
      points(copies, (copy) => copy.age_seconds),
    ),
    family(
      'kith_volume_live_copy_current',
      'Whether the live copy is at most a minute old.',
      points(copies, ({ state }) => Number(state === 'current')),
    ),
    family(
      'kith_volume_fails_over',
      'Whether the live copy would take over by itself.',
      points(copies, (copy) => Number(copy.fails_over)),
    ),
    family(
      'kith_data_copied',
      'Whether a volume or database has a copy on another host.',
      points(data, ({ copy }) => Number(copy !== null)),
    ),
    family(
      'kith_data_copy_age_seconds',
      'Age of the newest copy on another host.',
      points(data, ({ copy }) => copy?.age_seconds ?? null),
    ),
  ];
}

function points<T extends { readonly labels: Labels }>(
  rows: readonly T[],
  read: (row: T) => number | null,
): readonly Point[] {
  return rows.map((row) => ({ labels: row.labels, value: read(row) }));
}

/** Prometheus rejects equal labels, and after a split two volumes may have one name. */
function distinct<T extends { readonly labels: Labels }>(rows: readonly T[]): readonly T[] {
  return [...new Map(rows.map((row) => [JSON.stringify(row.labels), row])).values()];
}
