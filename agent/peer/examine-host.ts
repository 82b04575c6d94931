import { randomUUID } from 'node:crypto';
import { access, constants, open, readFile, rm } from 'node:fs/promises';
import { delimiter, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Problem } from '../../src/examination.ts';
import type { Runtime } from '../../src/interfaces/runtime.ts';
import { findEngine } from '../lib/docker/engine.ts';
import { controllerProblem, LIMIT_CONTROLLERS } from '../../src/limits/controller-problems.ts';

/** A healthy disk syncs a small file in milliseconds. A worn SD card takes seconds. */
const SLOW_MS = 1_000;
/** Other peers wait 3 s for the results, so a check must give up on a hung disk before then. */
const CHECK_MS_MAX = 2_000;

export type HostParts = { readonly dir: string; readonly name: string; readonly runtime: Runtime };

/**
 * Finds problems that can only be detected on the host itself.
 * @param write writes and syncs a small file in a folder; returns the duration in ms, or null on failure
 */
export async function examineHost(host: HostParts, write = writeMs): Promise<readonly Problem[]> {
  const found = await Promise.all([
    // A failing or hung Engine is reported elsewhere.
    host.runtime.kind === 'docker'
      ? unlessLate(
          engineLimits(host).catch(() => null),
          null,
        )
      : sandbox(host),
    slowDisk(host, write),
    host.runtime.examine?.(host.name),
  ]);
  return found.flatMap((problem) => problem ?? []);
}

/** Without a controller, the Engine drops that limit silently. */
async function engineLimits({ name }: HostParts): Promise<readonly Problem[]> {
  const engine = await findEngine();
  const info = (await engine?.info()) as Readonly<Record<string, unknown>> | undefined;
  const fields = { memory: 'MemoryLimit', pids: 'PidsLimit', cpu: 'CPUShares' };
  return LIMIT_CONTROLLERS.filter((each) => info?.[fields[each]] === false).map((each) =>
    controllerProblem(name, 'docker', each),
  );
}

async function sandbox({ name, runtime }: HostParts): Promise<Problem | null> {
  if (!runtime.isolation.includes('no namespaces')) return null;
  const setting = await readSetting('/proc/sys/kernel/apparmor_restrict_unprivileged_userns');
  const hint = sandboxHint(name, {
    isInstalled: await isProgram('bwrap'),
    // Root does not need an unprivileged user namespace.
    isForbidden: setting === '1' && process.getuid?.() !== 0,
  });
  return {
    id: 'no_sandbox',
    severity: 'warning',
    message: `Dynos on "${name}" can see other processes on the host: bubblewrap does not work there`,
    hint,
  };
}

/** Lists all remaining steps to get a working sandbox. */
export function sandboxHint(
  name: string,
  { isInstalled, isForbidden }: { readonly isInstalled: boolean; readonly isForbidden: boolean },
): string {
  const steps = [
    ...(isInstalled ? [] : ['sudo apt install bubblewrap']),
    ...(isForbidden
      ? [
          'sudo apt install apparmor-profiles',
          'sudo cp /usr/share/apparmor/extra-profiles/bwrap-userns-restrict /etc/apparmor.d/',
          'sudo systemctl reload apparmor',
        ]
      : []),
  ];
  if (steps.length === 0)
    return `Bubblewrap is installed but cannot create namespaces, which is common inside containers. See the agent log on "${name}" for the reason`;
  return `${isForbidden ? 'AppArmor blocks bubblewrap. ' : ''}On "${name}": ${steps.join(' && ')}; then restart the agent`;
}

async function slowDisk({ dir, name }: HostParts, write: typeof writeMs): Promise<Problem | null> {
  const ms = await unlessLate(write(dir), CHECK_MS_MAX);
  if (ms === null || ms < SLOW_MS) return null;
  const took = `${ms < CHECK_MS_MAX ? '' : 'more than '}${(Math.min(ms, CHECK_MS_MAX) / 1_000).toFixed(1)} s`;
  return {
    id: 'disk_slow',
    severity: 'warning',
    message: `The disk of "${name}" is slow: it took ${took} to write a small file`,
    hint: `This delays every write. If the disk is an SD card, move the agent's data to another disk (--data)`,
  };
}

/** Returns `late` if the check times out. The check is not cancelled. */
async function unlessLate<T>(look: Promise<T>, late: T): Promise<T> {
  const over = new AbortController();
  try {
    return await Promise.race([look, sleep(CHECK_MS_MAX, late, { signal: over.signal })]);
  } finally {
    over.abort();
  }
}

async function isProgram(name: string): Promise<boolean> {
  const folders = (process.env['PATH'] ?? '').split(delimiter).filter((folder) => folder !== '');
  const found = await Promise.allSettled(folders.map((folder) => access(join(folder, name), constants.X_OK)));
  return found.some(({ status }) => status === 'fulfilled');
}

/** Times a small synced write. Returns null if it fails. */
async function writeMs(dir: string): Promise<number | null> {
  const path = join(dir, `.examined-${randomUUID()}`);
  const began = performance.now();
  try {
    await using file = await open(path, 'wx', 0o600);
    await file.write('kith');
    await file.sync();
    return performance.now() - began;
  } catch {
    // DiskWatch reports full and read-only disks.
    return null;
  } finally {
    await rm(path, { force: true }).catch(() => undefined);
  }
}

/** Null on kernels without this setting. */
async function readSetting(path: string): Promise<string | null> {
  try {
    return (await readFile(path, 'utf8')).trim();
  } catch {
    return null;
  }
}
