import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { BuildBrake } from '../../../agent/deploys/builds/sandbox/build-brake.ts';
import { watchRoom } from '../../../agent/deploys/builds/sandbox/build-room.ts';
import { isRunning } from '../../../agent/lib/processes/is-running.ts';
import { familyOf, listProcesses, signalAll } from '../../../agent/lib/processes/process-tree.ts';
import { BRAKE, chooseLargest, newBrake, nextLookMs, stepBrake } from '../../../src/deploys/builds/brake.ts';
import { eventually } from '../../helpers/eventually.ts';
import { tempDir } from '../../helpers/temp-dir.ts';

const MIB = 2 ** 20;

/** Plays a build on a host. `usedMiB` gives its memory after it has run for some time. */
function play(usedMiB: (ranMs: number) => number, workMs: number, freeMiB: number, swapMiB = 0) {
  let brake = newBrake(0);
  let [now, ranMs, leastMiB] = [0, 0, Infinity];
  while (ranMs < workMs) {
    const leftMiB = freeMiB + swapMiB - usedMiB(ranMs);
    const swap = Math.max(0, Math.min(swapMiB, leftMiB - 5));
    const room = { available: leftMiB - swap, swap };
    leastMiB = Math.min(leastMiB, leftMiB);
    const step = stepBrake(brake, room, now);
    if (step.mustKill) return { isKilled: true, pausedMs: brake.pausedMs, leastMiB };
    brake = step.brake;
    now += nextLookMs(room);
    if (!brake.isPaused) ranMs += nextLookMs(room);
  }
  return { isKilled: false, pausedMs: brake.pausedMs, leastMiB };
}

/** Grows by 500 MiB a second. */
const upTo = (mib: number) => (ranMs: number) => Math.min(mib, ranMs / 2);

describe('the brake', () => {
  test('never pauses a build that leaves enough', () => {
    expect(play(upTo(850), 60_000, 1_000)).toMatchObject({ isKilled: false, pausedMs: 0 });
  });

  test('slows a build only while it grows into the last of the memory', () => {
    const { isKilled, pausedMs } = play(upTo(980), 3_600_000, 1_000);
    expect(isKilled).toBe(false);
    expect(pausedMs).toSatisfy((ms: number) => ms > 5_000 && ms < 8_000);
  });

  test('lets a build use the swap, at the pace of a slow disk', () => {
    const { isKilled, pausedMs } = play(upTo(2_900), 60_000, 1_000, 2_000);
    expect(isKilled).toBe(false);
    expect(pausedMs).toSatisfy((ms: number) => ms > 110_000 && ms < 130_000);
  });

  test.for([0, 2_000])(
    'kills an endless build before the host has nothing, with %i MiB of swap',
    (swapMiB) => {
      const { isKilled, leastMiB } = play(upTo(Infinity), Infinity, 1_000, swapMiB);
      expect([isKilled, leastMiB > 0]).toEqual([true, true]);
    },
  );

  test('costs a build that frees and takes the memory again and again only minutes', () => {
    const { isKilled, pausedMs } = play((ranMs) => (ranMs / 2) % 970, 3_600_000, 1_000);
    expect(isKilled).toBe(false);
    expect(pausedMs).toBeLessThan(BRAKE.pausedMsMax + 100);
  });

  test('lets a small build run on a host that was short before', () => {
    expect(play(upTo(5), 60_000, 40)).toMatchObject({ isKilled: false, pausedMs: 0 });
  });

  test('kills no process of a build that holds next to nothing', () => {
    expect(chooseLargest([{ usedMiB: 2 }, { usedMiB: 5 }])).toBeUndefined();
    expect(chooseLargest([{ usedMiB: 8 }, { usedMiB: 9 }])).toEqual({ usedMiB: 9 });
  });
});

describe("a build's room", () => {
  const host = () => ({ available: 4_000, swap: 1_000 });
  const bytes = (figures: Record<string, number>) =>
    Object.entries(figures)
      .map(([name, mib]) => `${name} ${mib * MIB}\n`)
      .join('');
  const two = { current: 400 * MIB, 'swap.current': 30 * MIB };
  const stat = bytes({ file: 90, inactive_file: 40, active_file: 20, slab_reclaimable: 5 });
  const one = (limit: number, withSwap: number) => ({
    usage_in_bytes: 400 * MIB,
    stat: bytes({
      hierarchical_memory_limit: limit,
      hierarchical_memsw_limit: withSwap,
      total_swap: 30,
      total_inactive_file: 40,
      total_active_file: 25,
    }),
  });

  test.for<[string, object, number, number]>([
    ['no cgroup', {}, 4_000, 1_000],
    ['no limit in version 2', { ...two, stat, max: 'max', 'swap.max': 'max' }, 4_000, 1_000],
    ['limits in version 2', { ...two, stat, max: 500 * MIB, 'swap.max': 100 * MIB }, 165, 70],
    ['no limit in version 1', one(2 ** 43, 2 ** 43), 4_000, 1_000],
    ['no limit on swap in version 1', one(500, 2 ** 43), 165, 1_000],
    ['limits in version 1', one(500, 600), 165, 70],
  ])('with %s above it', async ([, files, available, swap]) => {
    await using temp = await tempDir('kith-room-');
    mkdirSync(join(temp.path, 'bulk'));
    for (const [name, text] of Object.entries(files))
      writeFileSync(join(temp.path, `memory.${name}`), `${text}\n`);
    expect(watchRoom(join(temp.path, 'bulk'), host)()).toEqual({ available, swap });
  });
});

describe('real processes', () => {
  const isStopped = (pid: number) => /^State:\s+T/m.test(readFileSync(`/proc/${pid}/status`, 'utf8'));
  const within = { withinMs: 60_000 };

  /** A shell with a small child, and a large one in a process group of its own. */
  async function startBuild() {
    const large = `"${process.execPath}" -e 'x = Buffer.alloc(50e6, 1); console.log(process.pid); setInterval(Object, 1e6)'`;
    const script = `sleep 1000 & setsid ${large} & wait`;
    const shell = spawn('sh', ['-c', script], { detached: true, stdio: ['ignore', 'pipe', 'ignore'] });
    const largest = Number(String(await once(shell.stdout, 'data')));
    const pids = familyOf(shell.pid!, listProcesses());
    return { leader: shell.pid!, largest, pids, [Symbol.dispose]: () => signalAll(pids, 'SIGKILL') };
  }

  test('a full host stops all of a build and kills its largest process, and the rest go on', async () => {
    using build = await startBuild();
    const rest = build.pids.filter((pid) => pid !== build.largest);
    let wasStopped = false;
    const readRoom = () => {
      wasStopped ||= build.pids.every(isStopped);
      return { available: brake.hasKilled ? 500 : 10, swap: 0 };
    };
    using brake: BuildBrake = new BuildBrake(build.leader, readRoom, () => {});
    await eventually(() => !isRunning(build.largest) && !rest.some(isStopped), within);
    expect([wasStopped, rest.filter(isRunning)]).toEqual([true, rest]);
  });

  test('a paused build goes on if its agent is killed', async () => {
    using build = await startBuild();
    // The agent hangs at its second look, so that it neither resumes nor kills.
    const script = `import { BuildBrake } from '${import.meta.dirname}/../../../agent/deploys/builds/sandbox/build-brake.ts';
      let looks = 0;
      new BuildBrake(${build.leader}, () => {
        if (++looks > 1) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
        return { available: 0, swap: 0 };
      }, () => {});`;
    using agent = spawn(process.execPath, ['--input-type=module', '-e', script], { stdio: 'ignore' });
    await eventually(() => build.pids.every(isStopped), within);
    agent.kill('SIGKILL');
    await eventually(() => !build.pids.some(isStopped), within);
    expect(build.pids.filter(isRunning)).toEqual(build.pids);
  });
});
