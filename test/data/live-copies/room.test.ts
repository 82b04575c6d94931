import { expect, test } from 'vitest';
import { hasRoomFor } from '../../../src/data/live-copies/mirror-hosts.ts';
import type { PeerId } from '../../../src/ids.ts';

test.each([
  [undefined, false],
  [1024 ** 3, true],
  [1024 ** 4, false],
])('a host with 100 GiB free and no copy has room for a volume of %s bytes: %s', (neededBytes, fits) => {
  const peers = [
    { peer: 'large', facts: { disk: { freeMiB: 1e6, totalMiB: 4e6 }, mirrors: { photos: { neededBytes } } } },
    { peer: 'small', facts: { disk: { freeMiB: 1e5, totalMiB: 2e5 } } },
  ].map((each) => ({ ...each, verdict: 'alive' }));
  const volume = { id: 'photos', place: { peer: 'large' } };
  expect(hasRoomFor(peers as never, { volume } as never, 'small' as PeerId)).toBe(fits);
});
