import { mkdir, rm, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { assert, expect, test } from 'vitest';
import { findCounters, readCounters } from '../../../agent/dynos/runtimes/docker/cgroup-counters.ts';
import { tempDir } from '../../helpers/temp-dir.ts';

const SCOPE = 'system.slice/docker-abc.scope';
const V1 = {
  'proc/7/cgroup': '5:pids:/docker/abc\n4:cpu,cpuacct:/docker/abc\n3:memory:/docker/abc\n0::/docker/abc\n',
  'sys/fs/cgroup/memory/docker/abc/memory.stat': 'shmem 4096\n',
  'sys/fs/cgroup/cpuacct/docker/abc/cpuacct.usage': '5000\n',
  'sys/fs/cgroup/pids/docker/abc/pids.current': '3\n',
};
const V2 = {
  'proc/7/cgroup': `0::/${SCOPE}/init.scope\n`,
  [`sys/fs/cgroup/${SCOPE}/memory.stat`]: 'shmem 4096\n',
  [`sys/fs/cgroup/${SCOPE}/cpu.stat`]: 'usage_usec 5\nuser_usec 4\n',
  [`sys/fs/cgroup/${SCOPE}/pids.current`]: '3\n',
};

test.for([
  [1, V1],
  [2, V2],
] as const)("reads a container's own counters from cgroup v%i", async ([, files]) => {
  await using root = await tempDir('kith-cgroup-');
  for (const [name, text] of Object.entries(files)) {
    await mkdir(dirname(`${root.path}/${name}`), { recursive: true });
    await writeFile(`${root.path}/${name}`, text);
  }
  expect([findCounters(7, 'def', root.path), findCounters(8, 'abc', root.path)]).toEqual([null, null]);
  const counters = findCounters(7, 'abc', root.path);
  assert(counters !== null);
  expect(readCounters(counters)).toEqual({
    memory_stats: { stats: { shmem: 4_096 } },
    cpu_stats: { cpu_usage: { total_usage: 5_000 } },
    pids_stats: { current: 3 },
  });
  await rm(counters.memory);
  expect(readCounters(counters)).toBeNull();
});
