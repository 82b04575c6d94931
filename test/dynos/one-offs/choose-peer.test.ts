import { expect, test } from 'vitest';
import { peersWithRoom } from '../../../agent/dynos/one-offs/choose-peer.ts';
import type { PeerFacts } from '../../../src/facts.ts';
import type { BlobId, PeerId } from '../../../src/ids.ts';
import type { SlotVolume } from '../../../src/dynos/placement/types.ts';
import type { PeerStatus } from '../../../src/interfaces/local-peer.ts';

function peer(name: string, fields: Partial<PeerFacts> = {}, verdict: PeerStatus['verdict'] = 'alive') {
  const facts = {
    peer: name,
    name,
    arch: 'x64',
    runtime: 'process',
    capacity: { memoryMiB: 2_048, cpus: 2 },
    draining: false,
    dynos: [],
    oneOffs: [],
    blobs: [],
    ...fields,
  } as unknown as PeerFacts;
  return { peer: name as PeerId, verdict, facts };
}

const promised = (...sizes: string[]) =>
  ({ dynos: sizes.map((size) => ({ size })) }) as unknown as Partial<PeerFacts>;
const SLUG = { id: 'slug' as BlobId, bytes: 100 * 1024 ** 2, arch: 'x64' } as const;

test('orders peers by most unreserved memory', () => {
  const peers = [
    peer('ash', promised('Standard-2X')),
    peer('birch'),
    peer('cedar', promised('Basic')),
    peer('elm', promised('Performance-M')),
  ];
  expect(peersWithRoom(peers, { slug: SLUG, size: 'Basic', volumes: [] })).toEqual(['birch', 'cedar', 'ash']);
});

test('gives the reason for each peer when none can run the dyno', () => {
  const peers = [
    peer('ash', promised('Standard-2X', 'Basic')),
    peer('birch', { draining: true }),
    peer('cedar', { arch: 'arm64' }),
    peer('dogwood', {}, 'down'),
    peer('elm', { runtimeDown: 'the Docker Engine does not answer' }),
  ];
  expect(() => peersWithRoom(peers, { slug: SLUG, size: 'Standard-2X', volumes: [] })).toThrow(
    'No host can run a Standard-2X dyno (1024 MiB): "ash" has 512 MiB of free memory, "birch" is draining, ' +
      '"cedar" is arm64 while the slug is x64, "dogwood" is down, "elm" cannot start dynos: the Docker Engine does not answer',
  );
});

test('a container image needs a peer with Docker', () => {
  const image = { ...SLUG, format: 'image' } as const;
  const peers = [peer('ash'), peer('birch', { runtime: 'docker', ...promised('Basic') })];
  expect(peersWithRoom(peers, { slug: image, size: 'Basic', volumes: [] })).toEqual(['birch']);
  expect(() => peersWithRoom(peers.slice(0, 1), { slug: image, size: 'Basic', volumes: [] })).toThrow(
    '"ash" cannot run a container image without Docker',
  );
});

test('a one-off with a volume runs on the peer that has it, and nowhere else', () => {
  const data = { name: 'data', peer: 'birch', stopped: null } as unknown as SlotVolume;
  const wanted = { slug: SLUG, size: 'Basic', volumes: [data] };
  expect(peersWithRoom([peer('ash'), peer('birch', promised('Basic'))], wanted)).toEqual(['birch']);
  expect(() => peersWithRoom([peer('ash'), peer('birch', {}, 'down')], wanted)).toThrow(
    'its volume "data" is on "birch", which is not reachable',
  );
  expect(peersWithRoom([peer('ash'), peer('birch', { draining: true })], wanted)).toEqual(['birch']);
});

test('skips and reports peers whose disk is too full or read-only', () => {
  const small = peer('ash', { disk: { freeMiB: 600, totalMiB: 8_000 } });
  const broken = peer('birch', { disk: { freeMiB: 6_000, totalMiB: 8_000, trouble: 'read-only' } });
  const wanted = { slug: SLUG, size: 'Basic', volumes: [] };
  expect(peersWithRoom([small, broken, peer('cedar')], wanted)).toEqual(['cedar']);
  expect(() => peersWithRoom([small, broken], wanted)).toThrow(
    '"ash" has 600 MiB of free disk space, and 912 MiB are needed, "birch" has a disk that is read-only',
  );
});

test('says how to delete files on a full disk', () => {
  const full = peer('ash', { disk: { freeMiB: 0, totalMiB: 8_000, trouble: 'full' } });
  expect(() => peersWithRoom([full], { slug: SLUG, size: 'Basic', volumes: [] })).toThrow(
    expect.objectContaining({ hint: expect.stringContaining('kith ps:exec') }),
  );
});
