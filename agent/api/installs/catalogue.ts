import type { CatalogueEntryResource } from '../../../src/api/install.ts';
import { startChild } from './child.ts';

const READ_MS_MAX = 60_000;

/** The catalogue changes only with Kith's version. */
let cached: Promise<readonly CatalogueEntryResource[]> | null = null;

export function readCatalogue(): Promise<readonly CatalogueEntryResource[]> {
  cached ??= askChild().catch((error: unknown) => {
    cached = null;
    throw error;
  });
  return cached;
}

async function askChild(): Promise<readonly CatalogueEntryResource[]> {
  const entries: CatalogueEntryResource[] = [];
  const { ended } = startChild(
    { tag: 'catalogue' },
    {
      signal: AbortSignal.timeout(READ_MS_MAX),
      onReport(report) {
        if (report.tag === 'catalogue') entries.push(...report.entries);
      },
    },
  );
  await ended;
  return entries;
}
