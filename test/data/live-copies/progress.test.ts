import { pino } from 'pino';
import { expect, test } from 'vitest';
import { FeedLoop } from '../../../agent/data/live-copies/feed-loop.ts';
import type { PeerId } from '../../../src/ids.ts';
import type { MirrorFeed } from '../../../src/interfaces/mirrors.ts';

test('a large first copy measures its total once, and reports it until it is complete', async () => {
  let walks = 0;
  const measure = async () => (walks += 1) * 9e8;
  const loop = new FeedLoop({ to: 'pi' as PeerId, parts: [] }, pino({ enabled: false }), measure);
  const sent = Promise.withResolvers<void>();
  const feed: MirrorFeed = {
    async round({ onProgress }) {
      for (const bytes of [1e6, 1e8, 2e8]) onProgress?.(bytes);
      await sent.promise;
      return { sentBytes: 9e8, pauseMs: 0, restMs: 60_000 };
    },
    async [Symbol.asyncDispose]() {},
  };
  const running = loop.run(() => feed);
  await expect.poll(() => loop.fact.totalBytes).toBe(9e8);
  sent.resolve();
  await loop.round(false);
  expect([loop.fact.totalBytes, walks]).toEqual([undefined, 1]);
  loop.end();
  await running;
});
