import { EventEmitter } from 'node:events';
import { expect, onTestFinished, test, vi } from 'vitest';
import { AssetQueue, isAsset } from '../../../agent/network/router/http2/asset-queue.ts';

test('starts six requests, then one per response, and skips those that were cancelled', () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const queue = new AssetQueue();
  const started: number[] = [];
  const requests = Array.from({ length: 20 }, () => new EventEmitter());
  for (const [at, request] of requests.entries()) queue.add(request, () => started.push(at));
  requests[6]?.emit('close');
  requests[0]?.emit('response');
  requests[0]?.emit('close');
  vi.advanceTimersByTime(1);
  expect(started).toEqual([0, 1, 2, 3, 4, 5, 7]);
  vi.runAllTimers();
  expect(started).toHaveLength(19);
});

test('paces neither API calls nor proxies', () => {
  expect(isAsset(['sec-fetch-dest', 'image'])).toBe(true);
  expect(isAsset(['sec-fetch-dest', 'empty'])).toBe(false);
  expect(isAsset(['sec-fetch-dest', 'image', 'x-forwarded-for', '192.0.2.1'])).toBe(false);
});
