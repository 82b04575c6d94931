import { openSync, writeSync } from 'node:fs';
import { expect, test, vi } from 'vitest';
import { PacedFiles } from '../../../agent/data/live-copy-engine/files/paced-files.ts';
import { haste, hurry } from '../../../agent/data/live-copy-engine/haste.ts';
import * as calls from '../../../agent/lib/files/system-calls.ts';
import { BULK_BYTES } from '../../../src/lib/limits/pace.ts';
import { WatchedDisk } from '../../helpers/watched-disk.ts';

function waitsForDisk(bytes: number) {
  using call = vi.spyOn(calls, 'systemCall');
  using paced = new PacedFiles(bytes, haste);
  const fd = paced.add(openSync(new WatchedDisk().at('photo'), 'w'));
  paced.wrote(writeSync(fd, Buffer.alloc(bytes)));
  return call.mock.calls.length > 0;
}

test('paces only a large batch, and not while an app waits', () => {
  expect(waitsForDisk(BULK_BYTES)).toBe(false);
  {
    using _ = hurry();
    expect(waitsForDisk(2 * BULK_BYTES)).toBe(false);
  }
  expect(waitsForDisk(2 * BULK_BYTES)).toBe(true);
});
