import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { readInUse } from '../../../agent/data/volume-snapshots/read-in-use.ts';
import type { Freezer } from '../../../src/interfaces/freezer.ts';
import { describeChangeTracker } from '../../contract/change-tracker.ts';
import { tempDir } from '../../helpers/temp-dir.ts';
import { removeTree } from '../../../agent/lib/files/remove-tree.ts';

describeChangeTracker('a still tree', async () => {
  const { path } = await tempDir();
  onTestFinished(() => removeTree(path));
  const source = join(path, 'volume');
  mkdirSync(source);
  return {
    folder: source,
    capture({ onFreeze, onThaw, read }) {
      const freezer: Freezer = {
        mapped: async () => new Set(),
        opened: async () => new Set(),
        async freeze() {
          onFreeze();
          return { mapped: new Set(), thaw: async () => onThaw(), async [Symbol.asyncDispose]() {} };
        },
      };
      return readInUse(
        { source, dir: join(path, 'still'), lastPath: join(path, 'last'), freezer, mustBeCurrent() {} },
        {
          work: async ({ folder }) => read(folder),
          async discard() {},
          signal: new AbortController().signal,
        },
      );
    },
  };
});
