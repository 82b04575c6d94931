import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, test } from 'vitest';

test.for([
  ['python', 128, {}, '1'],
  ['python', 512, {}, '2'],
  ['python', 1_024, {}, '4'],
  ['python', 14_336, {}, '9'],
  ['python', 512, { WEB_CONCURRENCY: '7' }, '7'],
  ['nodejs', 256, {}, '1'],
  ['nodejs', 2_560, {}, '5'],
  ['nodejs', 30_720, {}, '15'],
  ['nodejs', 512, { WEB_MEMORY: '128' }, '4'],
  ['nodejs', 1_024, { WEB_MEMORY: '1GB' }, '1'],
  ['nodejs', 512, { WEB_CONCURRENCY: '7' }, '7'],
  ['ruby', 1_024, {}, ''],
  ['ruby', 1_024, { SENSIBLE_DEFAULTS: 'enabled' }, '4'],
  ['ruby', 1_024, { SENSIBLE_DEFAULTS: 'enabled', WEB_CONCURRENCY: '0' }, '0'],
] as const)('%s with four cores, %i MiB and %o gets WEB_CONCURRENCY=%s', ([pack, mib, config, workers]) => {
  const script = join(import.meta.dirname, '../../../buildpacks', pack, 'lib/concurrency.sh');
  // nproc reports OMP_NUM_THREADS.
  const env = { PATH: process.env['PATH'], OMP_NUM_THREADS: '4', KITH_MEMORY_MIB: String(mib), ...config };
  const said = execFileSync(
    'bash',
    ['--norc', '-c', '. "$0" 2>&1; printenv WEB_CONCURRENCY || true', script],
    { env },
  );
  expect(said.toString().trim()).toBe(workers);
});
