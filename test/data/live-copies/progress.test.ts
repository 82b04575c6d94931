import { pino } from 'pino';
import { expect, test } from 'vitest';
import { FeedLoop } from '../../../agent/data/live-copies/feed-loop.ts';
import { describeLiveCopy } from '../../../src/api/survival/describe-live-copy.ts';
import type { PeerId } from '../../../src/ids.ts';
import type { MirrorFeed } from '../../../src/interfaces/mirrors.ts';

test('a first copy shows what has arrived, and the time left', () => {
  const copy = {
    state: 'copying',
    peer: { name: 'attic' },
    age_seconds: null,
    sent_bytes: 0,
    total_bytes: 2 ** 40,
  };
  expect(describeLiveCopy({ ...copy, copied_bytes: 2 ** 38, seconds_left: 12_000 } as never)).toBe(
    'copying to attic, 256 GiB of 1 TiB, about 3h 20m left',
  );
  expect(describeLiveCopy(copy as never)).toBe('copying to attic, 0 B sent, 1 TiB in all');
});

test('a large first copy measures its total once, and reports it until it is complete', async () => {
  let walks = 0;
  const measure = async () => (walks += 1) * 9e8;
  const loop = new FeedLoop({ to: 'pi' as PeerId, parts: [] }, pino({ enabled: false }), measure);
  const sent = Promise.withResolvers<void>();
  const feed: MirrorFeed = {
    async round({ onProgress }) {
      for (const bytes of [1e6, 1e8, 2e8]) onProgress?.(bytes, 1e8);
      await sent.promise;
      return { sentBytes: 9e8, pauseMs: 0, restMs: 60_000 };
    },
    async [Symbol.asyncDispose]() {},
  };
  const running = loop.run(() => feed);
  await expect.poll(() => loop.fact.totalBytes).toBe(9e8);
  expect(loop.fact.copiedBytes).toBe(3e8);
  sent.resolve();
  await loop.round(false);
  expect([loop.fact.totalBytes, walks]).toEqual([undefined, 1]);
  loop.end();
  await running;
});
