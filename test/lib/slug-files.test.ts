import { setImmediate } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { Changes } from '../../agent/lib/waiting/changes.ts';
import { fetchSlug } from '../../agent/lib/files/slug-files.ts';
import type { BlobId, PeerId } from '../../src/ids.ts';
import type { Blobs } from '../../src/interfaces/blobs.ts';

test('waits until a peer reports holding a slug, then fetches it', async () => {
  const asked: (readonly PeerId[])[] = [];
  const changes = new Changes();
  const holders: PeerId[] = [];
  const blobs = {
    has: () => false,
    path: (id: BlobId) => `/${id}`,
    fetch: (_id: BlobId, from: readonly PeerId[]) => Promise.resolve(void asked.push(from)),
  };
  const slug = { id: 'slug' as BlobId, layers: [], format: 'slug' } as const;
  // oxlint-disable-next-line typescript/no-unsafe-type-assertion -- all that fetching needs
  const sources = { blobs: blobs as unknown as Blobs, holders: () => [...holders], when: changes.when };
  const fetched = fetchSlug(sources, slug, new AbortController().signal);
  await setImmediate();
  holders.push('attic' as PeerId);
  changes.announce();
  await fetched;
  expect(asked).toEqual([['attic']]);
});
