import { expect, test } from 'vitest';
import { limitsOf } from '../../../agent/dynos/runtimes/docker/isolation.ts';

const INFO = { ServerVersion: '28', Driver: 'overlay2', DriverStatus: null, SecurityOptions: null };

test("reports only the limits that the Engine's kernel supports", () => {
  expect(limitsOf(INFO)).toBe('limits on memory, CPU and processes');
  expect(limitsOf({ ...INFO, MemoryLimit: false })).toBe('limits on CPU and processes');
  expect(limitsOf({ ...INFO, MemoryLimit: false, CpuCfsQuota: false })).toBe('limits on processes');
  expect(limitsOf({ ...INFO, MemoryLimit: false, CpuCfsQuota: false, PidsLimit: false })).toBe(
    'no limits on memory, CPU or processes',
  );
});
