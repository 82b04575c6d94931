import { once } from 'node:events';
import { Readable } from 'node:stream';
import { expect, test } from 'vitest';
import { paced } from '../../../agent/hosts/sync/pacing.ts';

test('keeps at most 128 KiB in flight, and closes its source when the reader leaves', async () => {
  const source = new Readable({ read: () => void source.push(Buffer.alloc(1024 * 1024)) });
  const stream = paced(source).on('error', () => undefined);
  expect((await once(stream, 'data'))[0].length).toBe(128 * 1024);
  stream.write(Buffer.alloc(2));
  expect((await once(stream, 'data'))[0].length).toBe(32 * 1024);
  stream.destroy();
  await new Promise((resolve) => source.once('close', resolve));
});
