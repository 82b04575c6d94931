/* A global set-up of vitest. Test clusters run the build that users get, with V8 flags for short runs. */
import { renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { builtKith } from '../../scripts/lib/built-kith.ts';
import { forShortRuns } from './short-runs.ts';

export function setup(): void {
  if (process.env['KITH_PROGRAM'] !== undefined || process.env['KITH_TEST_AGENT'] !== undefined) return;
  const folder = join(builtKith(), 'cli');
  const launcher = join(folder, 'kith-for-tests');
  // Another run of vitest may be using the file, so replace it in one step.
  const draft = `${launcher}-${process.pid}`;
  // With `--no-lazy`, the compile cache holds all functions.
  writeFileSync(draft, forShortRuns(join(folder, 'kith'), '--no-lazy'), { mode: 0o755 });
  renameSync(draft, launcher);
  process.env['KITH_TEST_AGENT'] = launcher;
}
