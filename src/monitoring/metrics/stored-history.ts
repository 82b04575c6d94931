/* The history in its file. It is stored by columns, because a figure compresses best beside its own earlier values. */
import { z } from 'zod';
import { packSample, sampleShape, unpackSample, type History, APP_ROW } from './history.ts';
import { parseOlderHistory } from './older-history.ts';
import type { Row } from './request-counts.ts';

/** Further digits of memory and CPU are noise, which does not compress. */
const USAGE_DIGITS = 3;

/** For each app and each position in its rows, one value per sample. */
const columnsShape = z.record(z.string(), z.array(z.array(z.number().nullable())));
const storedShape = z.object({
  tick: z.number(),
  samples: z.array(sampleShape.omit({ apps: true, peaks: true }).extend({ at: z.number() })),
  apps: columnsShape,
  peaks: columnsShape,
});
type Columns = z.infer<typeof columnsShape>;

export function storedHistory({ tick, entries }: History): z.infer<typeof storedShape> {
  const columns: Record<'apps' | 'peaks', Columns> = { apps: {}, peaks: {} };
  for (const [index, entry] of entries.entries()) {
    const sample = unpackSample(entry);
    for (const part of ['apps', 'peaks'] as const)
      for (const [app, row] of Object.entries(sample[part] ?? {})) {
        const ofApp = (columns[part][app] ??= []);
        for (const [at, value] of row.entries())
          (ofApp[at] ??= entries.map(() => null))[index] =
            part === 'apps' && at < APP_ROW.counts ? Number(value.toPrecision(USAGE_DIGITS)) : value;
      }
  }
  return { tick, samples: entries.map(({ apps: _apps, rows: _rows, ...rest }) => rest), ...columns };
}

export function parseHistory(stored: unknown): History {
  const { data } = storedShape.safeParse(stored);
  if (data === undefined) return parseOlderHistory(stored);
  const entries = data.samples.map((sample, index) =>
    packSample(sample.at, { ...sample, apps: rowsAt(data.apps, index), peaks: rowsAt(data.peaks, index) }),
  );
  return { tick: data.tick, entries };
}

function rowsAt(columns: Columns, index: number): Record<string, Row> {
  const rows: Record<string, Row> = {};
  for (const [app, ofApp] of Object.entries(columns)) {
    const row = ofApp.map((column) => column[index]).filter((value) => value != null);
    if (row.length > 0) rows[app] = row;
  }
  return rows;
}
