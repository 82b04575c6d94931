import { join } from 'node:path';
import { expect, test } from 'vitest';
import { run } from '../../outside/run.ts';

test('the memory of dead buffers returns to the host, even between live ones', async () => {
  const program = join(import.meta.dirname, 'bulk-work.ts');
  expect(await run(process.execPath, [program], { withinMs: 120_000 })).toBe('40\n');
});
