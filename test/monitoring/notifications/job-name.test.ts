import { expect, test } from 'vitest';
import { jobName } from '../../../src/lib/text/job-name.ts';

test.each([
  ['bin/rake tokens:expire --all', 'bin/rake tokens:expire --all'],
  ['echo a;\n exit 1', 'echo a; exit 1'],
  ['PGPASSWORD=otter pg_dump shop', 'pg_dump shop'],
  ['A="sea otter" report', 'A=…'],
  ['curl -fsS https://example.com/otter', 'curl -fsS https://example.com…'],
  ['curl example.com/otter', 'curl example.com…'],
  ['curl -su ada:otter example.com', 'curl -su…'],
  ['psql postgres://ada:otter@db/shop', 'psql postgres://…'],
  ['mysqldump -potter', 'mysqldump -p…'],
  ['sync --api-key otter', 'sync --api-key…'],
  ['sync a1b2c3d4e5f6a7', 'sync …'],
  ['x'.repeat(81), `${'x'.repeat(80)}…`],
])('names the job %j without its secrets', (command, name) => {
  expect(jobName({ command })).toBe(`"${name}"`);
});
