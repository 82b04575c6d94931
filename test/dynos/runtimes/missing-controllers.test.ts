import { expect, onTestFinished, test, vi } from 'vitest';
import { makeHierarchies } from '../../../agent/dynos/runtimes/process/cgroup-hierarchies.ts';
import { examineCgroups } from '../../../agent/dynos/runtimes/process/examine-cgroups.ts';

// A kernel's controllers are set at boot, so these files stand in for it.
const files = vi.hoisted(() => new Map<string, string>());
vi.mock('node:fs/promises', () => ({
  mkdir: async () => {},
  readFile: async (path: string) => files.get(path) ?? '',
  writeFile: async (path: string, text: string) =>
    files.set(path, `${files.get(path) ?? ''} ${text.slice(1)}`),
}));

test.each([
  { one: [], two: 'cpuset cpu io pids', version: 2, ids: ['no_memory_limits'] },
  { one: [], two: 'cpu', version: 2, ids: ['no_memory_limits', 'no_process_limits'] },
  { one: [], two: 'memory pids', version: 2, ids: ['no_cpu_limits'] },
  { one: ['cpu,cpuacct', 'pids'], two: '', version: 1, ids: ['no_memory_limits'] },
  { one: ['cpu,cpuacct', 'pids', 'memory'], two: '', version: 1, ids: [] },
])('with $one in v1 and $two in v2, dynos lack only $ids', async ({ one, two, version, ids }) => {
  const getuid = vi.spyOn(process, 'getuid').mockReturnValue(0);
  onTestFinished(() => getuid.mockRestore());
  const mounts = one.map((names) => `cgroup /${names} cgroup rw,${names}`);
  files.clear();
  files.set('/proc/mounts', [...mounts, 'cgroup2 /two cgroup2 rw'].join('\n'));
  files.set('/two/cgroup.controllers', two);
  const found = await makeHierarchies('attic');
  expect(found?.version).toBe(version);
  const problems = await examineCgroups('attic', { bounds: (each) => found?.parents[each] !== undefined });
  expect(problems.map(({ id }) => id)).toEqual(ids);
});
