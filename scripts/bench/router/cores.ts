import { execFileSync, spawnSync } from 'node:child_process';
import { closeSync, constants, openSync, readFileSync, writeSync } from 'node:fs';

export const PROXY_CORE = 0;
/** Runs everything but the proxy: client, dyno, agents and far proxies. */
export const LOAD_CORE = 1;

/** Pins all threads, and so their future children. A process that has exited is ignored. */
export function pin(pids: readonly number[], cores: number | string): void {
  for (const pid of pids) spawnSync('taskset', ['-apc', String(cores), String(pid)]);
}

export function pinSelf(core: number): Disposable {
  const before = execFileSync('taskset', ['-pc', String(process.pid)], { encoding: 'utf8' });
  pin([process.pid], core);
  return { [Symbol.dispose]: () => pin([process.pid], before.trim().split(' ').at(-1) ?? '') };
}

/**
 * Makes idle cores poll until the result is disposed, or this process ends. A virtual core that sleeps must wait for its
 * hypervisor, which can take longer than any proxy's work. Returns null without root or a cpuidle driver.
 * @see https://docs.kernel.org/power/pm_qos_interface.html
 */
export function keepAwake(): Disposable | null {
  try {
    // Without a driver, Linux accepts the request but ignores it.
    if (readFileSync('/sys/devices/system/cpu/cpuidle/current_driver', 'utf8').trim() === 'none') return null;
    const request = openSync('/dev/cpu_dma_latency', constants.O_WRONLY);
    writeSync(request, new Int32Array([0]));
    return { [Symbol.dispose]: () => closeSync(request) };
  } catch {
    return null;
  }
}

export function idleMsOf(core: number): number {
  const line = new RegExp(`^cpu${core} \\d+ \\d+ \\d+ (\\d+) (\\d+)`, 'm');
  const [, idle, waiting] = line.exec(readFileSync('/proc/stat', 'utf8')) ?? [];
  return 10 * (Number(idle) + Number(waiting));
}
