import { openSync } from 'node:fs';
import { expect, test } from 'vitest';
import { PacedFiles } from '../../../agent/data/live-copy-engine/files/paced-files.ts';
import { haste, hurry } from '../../../agent/data/live-copy-engine/haste.ts';
import { BULK_BYTES } from '../../../src/lib/limits/pace.ts';

/** The kernel refuses a step on this device, which shows whether one was tried. */
const applying = (bytes: number) => () => {
  using paced = new PacedFiles(bytes, haste);
  paced.add(openSync('/dev/null', 'w'));
  paced.wrote(bytes);
};

test('paces only a large batch, and not while an app waits', () => {
  expect(applying(BULK_BYTES)).not.toThrow();
  {
    using _ = hurry();
    expect(applying(32 * BULK_BYTES)).not.toThrow();
  }
  expect(applying(32 * BULK_BYTES)).toThrow('ESPIPE');
});
