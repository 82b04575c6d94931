// @module-tag netlab
// @module-tag disks
// @module-tag postgresql
// @module-tag redis
// @module-tag python
// @module-tag curl
import { expect, test } from 'vitest';
import { run } from '../../../scripts/lib/kith.ts';

const WITHIN_MS = 900_000;

test(
  'the address, both databases and a volume fail over by themselves when their host loses power',
  { timeout: WITHIN_MS + 10_000 },
  async () => {
    const args = ['scripts/netlab.ts', 'mixed', 'power:all', '--fast', '--seed', '1'];
    const { status, stdout, stderr } = await run(process.execPath, args, { withinMs: WITHIN_MS });
    expect(`${stdout}${stderr}`).toContain('1 passed, 0 failed');
    expect(status).toBe(0);
  },
);
