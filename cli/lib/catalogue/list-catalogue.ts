import type { CatalogueEntryResource } from '../../../src/api/install.ts';
import { entryNames, readEntry } from './entries.ts';
import { exampleFor } from './questions.ts';

export function listCatalogue(): readonly CatalogueEntryResource[] {
  return entryNames().map((name) => {
    const { summary, source, asks } = readEntry(name);
    return { name, summary, source, asks: asks.map((ask) => ({ ...ask, example: exampleFor(ask) })) };
  });
}
