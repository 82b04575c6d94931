import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';

/** Settings, and the helpers that start agents with settings for tests. */
const OVERRIDE =
  /\b(?:KITH_\w+|QUICK_RELEASES|NO_POLICY|useCluster|useSharedCluster|startCluster|new Cluster)\b/g;
/** These tell the CLI its peer and a passphrase, or choose a test's images and launcher. */
const HARMLESS = new Set([
  'KITH_DATA',
  'KITH_HOST',
  'KITH_BACKUP_PASSPHRASE',
  'KITH_REAL_PROGRAMS',
  'KITH_TEST_SERVICE',
  'KITH_TEST_STACK',
]);

test('no journey overrides a setting', () => {
  const files = globSync('*/journeys/**/*.ts', { cwd: import.meta.dirname });
  const found = files.flatMap((file) => {
    const names = new Set(readFileSync(join(import.meta.dirname, file), 'utf8').match(OVERRIDE));
    return [...names.difference(HARMLESS)].map((name) => `${file}: ${name}`);
  });
  expect(found).toEqual(['cluster/journeys/journey.ts: useCluster']);
});
