import { readFileSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { watchRoom } from '../../../agent/deploys/builds/sandbox/build-room.ts';
import { runInSandbox } from '../../../agent/deploys/builds/sandbox/run-in-sandbox.ts';
import { HOST_FULL_LINE, probeSandbox } from '../../../agent/deploys/builds/sandbox/sandbox.ts';
import { asBulk, bulkKillsFile, bulkUnitFiles, setBulkGroup } from '../../../agent/lib/processes/as-bulk.ts';
import { watchHostKills } from '../../../agent/lib/processes/memory-kills.ts';
import { needsRestart, unitText } from '../../../cli/lib/hosts/service/unit.ts';
import { run } from '../../../outside/run.ts';
import { cpuRestMs, dynoShares, GIVE_WAY, unsizedScore } from '../../../src/lib/limits/give-way.ts';
import { pino } from 'pino';
import { openProcessRuntime } from '../../../agent/dynos/runtimes/process/process-runtime.ts';
import { tempDir } from '../../helpers/temp-dir.ts';
import { Recorder } from './recorder.ts';
import { makeSlug } from './slug.ts';
import { dynoSpec } from './dyno-spec.ts';
const log = pino({ level: 'silent' });

const SCORE = 'cat /proc/self/oom_score_adj';
const hold = (mib: number) =>
  `python3 -uc 'import time; x = b"x" * (${mib} << 20); print("held"); time.sleep(1000)'`;

test('an unsized dyno ranks between builds and databases, whatever it reserves', () => {
  expect(unsizedScore(0, 2_048)).toBeLessThan(GIVE_WAY.bulk.score);
  expect(unsizedScore(2_048, 2_048)).toBeGreaterThan(GIVE_WAY.database.score);
});

test("a database has twice its size's shares, up to the kernel's maximum", () => {
  expect([1_024, 204_800].map((cpuShares) => dynoShares({ cpuShares }, 'database'))).toEqual([
    2_048, 262_144,
  ]);
});

test('a bulk program runs without its cgroup, and fails under its own name', async () => {
  setBulkGroup({ procs: ['/absent/cgroup.procs'], oom: null });
  const options = { ...asBulk(), withinMs: 60_000 };
  expect(await run('sh', ['-c', SCORE], options)).toBe('1000\n');
  await expect(run('false', [], options)).rejects.toThrow('false failed: exit status 1');
});

test.each([
  ['0::/system.slice/kith.service/kith-peer', ['']],
  ['4:cpu,cpuacct:/system.slice/kith.service\n1:name=systemd:/system.slice/kith.service', ['/cpu,cpuacct']],
  ['0::/user.slice/session-2.scope', []],
])('finds the bulk unit from %j', (memberships, trees) => {
  expect(bulkUnitFiles(memberships)).toEqual(
    trees.map((tree) => `/sys/fs/cgroup${tree}/system.slice/kith-bulk.service/cgroup.procs`),
  );
});

test('a new rank alone does not restart the service', () => {
  const unit = unitText({ hasDocker: true });
  expect(needsRestart(unit.replace(/CPUWeight=.*\nMemoryLow=.*/, 'CPUWeight=100'), unit)).toBe(false);
  expect(needsRestart(unitText({ hasDocker: false }), unit)).toBe(true);
});

test("blames the host for a container's kill only if no limit was reached", async () => {
  await using temp = await tempDir('kith-ranks-');
  const file = join(temp.path, 'memory.events');
  writeFileSync(file, 'oom 1\noom_kill 1\n');
  const isHostFull = watchHostKills([file]);
  expect(isHostFull()).toBe(false);
  writeFileSync(file, 'oom 1\noom_kill 2\n');
  expect(isHostFull()).toBe(true);
  writeFileSync(file, 'oom 2\noom_kill 3\n');
  expect(isHostFull()).toBe(false);
});

test(
  'a full host kills the build, then the app, and spares the larger database',
  { tags: ['cgroups', 'python'] },
  async (context) => {
    await using temp = await tempDir('kith-ranks-');
    const runtime = await openProcessRuntime({ dir: `${temp.path}/data`, log });
    await using _ = { [Symbol.asyncDispose]: () => runtime.shutdown() };
    const bulk = dirname(bulkKillsFile() ?? context.skip('needs a memory cgroup'));
    context.skip(readFileSync('/proc/swaps', 'utf8').includes('\n/'), 'needs a host without swap');
    // The common parent stands for the host.
    writeFileSync(
      join(bulk, '..', bulkKillsFile()?.endsWith('.events') ? 'memory.max' : 'memory.limit_in_bytes'),
      '200M',
    );
    const events = new Recorder(runtime);
    const slug = await makeSlug(temp.path, { file: 'x' });
    const database = dynoSpec(slug, hold(75), { rank: 'database' });
    const app = dynoSpec(slug, hold(65));
    for (const spec of [database, app]) {
      await runtime.start(spec);
      await events.line(spec.dyno, 'held');
    }
    const lines: string[] = [];
    const build = {
      script: `cat /proc/self/cgroup; ${hold(100)}`,
      args: [],
      env: { PATH: '/usr/bin:/bin' },
      writable: [],
      readable: [],
      shown: [],
    };
    await runInSandbox(await probeSandbox(), build, (line) => lines.push(line), AbortSignal.timeout(60_000));
    expect(lines.join()).toContain(basename(bulk));
    expect(lines.at(-1)).toBe(HOST_FULL_LINE);
    expect((await runtime.stats(app.dyno))?.rssMiB).toBeGreaterThan(65);

    await runtime.start(dynoSpec(slug, hold(70), { rank: 'database' }));
    expect(await events.exited(app.dyno, 60_000)).toMatchObject({ outOfMemory: true, isHostFull: true });
    expect((await runtime.stats(database.dyno))?.rssMiB).toBeGreaterThan(75);
  },
);

test('a build that needs nearly all the memory passes', { tags: ['cgroups', 'python'] }, async (context) => {
  await using temp = await tempDir('kith-ranks-');
  const runtime = await openProcessRuntime({ dir: `${temp.path}/data`, log });
  await using _ = { [Symbol.asyncDispose]: () => runtime.shutdown() };
  const bulk = dirname(bulkKillsFile() ?? context.skip('needs a memory cgroup'));
  const limit = bulkKillsFile()?.endsWith('.events') ? 'memory.max' : 'memory.limit_in_bytes';
  writeFileSync(join(bulk, '..', limit), '160M');
  expect(watchRoom(bulk)().available).toBeCloseTo(160, -1);
  const script = `python3 -c 'import time; x = [time.sleep(0.005) or b"x" * 2**20 for _ in range(125)]'`;
  const build = { script, args: [], env: { PATH: '/usr/bin:/bin' }, writable: [], readable: [], shown: [] };
  const ended = await runInSandbox(await probeSandbox(), build, () => {}, AbortSignal.timeout(60_000));
  expect(ended.status).toBe(0);
});

test(
  'bulk programs leave the cgroup of a process runtime that has ended',
  { tags: ['cgroups'] },
  async () => {
    await using temp = await tempDir('kith-ranks-');
    const runtime = await openProcessRuntime({ dir: `${temp.path}/data`, log });
    const beside = asBulk().launcher.filter((word) => word.includes('/bulk-'));
    await runtime.shutdown();
    expect(beside).not.toEqual([]);
    expect(asBulk().launcher.filter((word) => beside.includes(word))).toEqual([]);
  },
);

test('a copy rests until the agent has used only half of the cores, but never for long', () => {
  expect([1, 2, 4].map((cores) => cpuRestMs(100, 50, cores))).toEqual([150, 50, 0]);
  expect(cpuRestMs(60_000, 60_000, 1)).toBe(200);
});
