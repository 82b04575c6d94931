import { Duplex, PassThrough, Readable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { askForLogs } from '../../../agent/monitoring/logs/exchange.ts';
import type { AppId, PeerId } from '../../../src/ids.ts';

test('a tail waits for a busy peer to accept its request for missed lines', async () => {
  const end = { boot: 1, seq: 9 };
  const open = async (_peer: PeerId, _service: string, signal: AbortSignal): Promise<Duplex> => {
    await sleep(1_600, undefined, { signal });
    const readable = Readable.from([Buffer.from(`${JSON.stringify({ end })}\n`)]);
    return Duplex.from({ readable, writable: new PassThrough() });
  };
  const request = { app: 'app' as AppId, lines: 0, filter: {}, after: end, wantsPages: true };
  expect(await askForLogs({ open, nameOf: String }, 'busy' as PeerId, request)).toMatchObject({
    position: end,
  });
});
