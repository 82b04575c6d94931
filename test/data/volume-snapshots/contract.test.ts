import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { onTestFinished } from 'vitest';
import { readInUse } from '../../../agent/data/volume-snapshots/read-in-use.ts';
import { type Lessons, NO_LESSONS, readsInPlace } from '../../../src/data/backups/staging.ts';
import type { Freezer } from '../../../src/interfaces/freezer.ts';
import { type ChangeTracker, describeChangeTracker } from '../../contract/change-tracker.ts';
import { tempDir } from '../../helpers/temp-dir.ts';
import { removeTree } from '../../../agent/lib/files/remove-tree.ts';

describeChangeTracker('a still tree that reads resting folders in place', () => track(NO_LESSONS));
describeChangeTracker('a still tree that links every file', () => track({ ...NO_LESSONS, moves: 3 }));

async function track(lessons: Lessons): Promise<ChangeTracker> {
  const { path } = await tempDir();
  onTestFinished(() => removeTree(path));
  const source = join(path, 'volume');
  mkdirSync(source);
  return {
    folder: source,
    async capture({ onFreeze, onThaw, read }) {
      // A folder rests once the kernel's clock has moved on.
      if (readsInPlace(lessons, true)) await sleep(110);
      const freezer: Freezer = {
        mapped: async () => new Set(),
        opened: async () => new Set(),
        async freeze() {
          onFreeze();
          return { mapped: new Set(), thaw: async () => onThaw(), async [Symbol.asyncDispose]() {} };
        },
      };
      const { result } = await readInUse(
        {
          source,
          isDatabase: false,
          dir: join(path, 'still'),
          lastPath: join(path, 'last'),
          freezer,
          mustBeCurrent() {},
        },
        {
          work: async ({ folder, inPlace }) => read(folder, inPlace),
          since: () => null,
          signal: new AbortController().signal,
        },
        lessons,
      );
      return result;
    },
  };
}
