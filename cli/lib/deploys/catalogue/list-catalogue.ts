import type { CatalogueEntryResource } from '../../../../src/api/install.ts';
import { entryVersion } from '../../../../src/api/updates/entry-version.ts';
import { Field } from '../compose/file/field.ts';
import { parseLayers } from '../compose/file/layers.ts';
import { readLocalText } from '../compose/file/read-local.ts';
import { entryNames, fileOf, readEntry } from './entries.ts';
import { shownExample } from './questions.ts';

export function listCatalogue(): readonly CatalogueEntryResource[] {
  return entryNames().map((name) => {
    const { summary, source, asks, caches, memory_mib, memory_source, disk_mib, requires, parts } =
      readEntry(name);
    return {
      name,
      summary,
      source,
      caches,
      memory_mib,
      memory_source,
      disk_mib,
      requires,
      switches: Object.fromEntries(Object.values(parts).map((part) => [part.switch, part.memory_mib])),
      ...versionOf(name),
      asks: asks.map((ask) => ({ ...ask, example: shownExample(ask) })),
    };
  });
}

function versionOf(name: string): Pick<CatalogueEntryResource, 'version' | 'images'> {
  const text = readLocalText(fileOf(name));
  const services = new Field(parseLayers(text, name)[0]?.tree).get('services').entries();
  const images = services.map(([service, field]) => [service, field.get('image').mustText()] as const);
  return { version: entryVersion(text), images: Object.fromEntries(images) };
}
