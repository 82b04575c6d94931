// @module-tag netlab
// @module-tag disks
import { expect, test } from 'vitest';
import { run } from '../../scripts/lib/kith.ts';

test('the cluster recovers from a cut link and from address changes', async () => {
  const args = ['scripts/netlab.ts', 'cut-link', 'new-address', 'new-addresses', '--seed', '1'];
  const { status, stdout, stderr } = await run(process.execPath, args);
  expect(`${stdout}${stderr}`).toContain('3 passed, 0 failed');
  expect(status).toBe(0);
}, 400_000);
