import type { CatalogueEntryResource } from '../../../src/api/install.ts';
import { startChild } from './child.ts';

const READ_MS_MAX = 60_000;

/** The catalogue changes only with Kith's version. */
let cached: Promise<readonly CatalogueEntryResource[]> | null = null;

export function readCatalogue(): Promise<readonly CatalogueEntryResource[]> {
  cached ??= startChild({ tag: 'catalogue' }, { signal: AbortSignal.timeout(READ_MS_MAX) }).result.catch(
    (error: unknown) => {
      cached = null;
      throw error;
    },
  );
  return cached;
}
