import { expect, test } from 'vitest';
import { runRestic } from '../../../agent/data/backups/restic/run-restic.ts';
import { shedBulk } from '../../../agent/lib/processes/shed-bulk.ts';

test.for([
  ['backup', 'The host ran out of memory'],
  ['restore', 'Cancelled'],
] as const)('the memory guard ends a backup, but no restore: %s', async ([command, reason]) => {
  const work = new AbortController();
  const running = runRestic([command, '--help'], { env: {}, signal: work.signal });
  shedBulk();
  work.abort(new Error('Cancelled'));
  await expect(running).rejects.toThrow(reason);
});
