import { readFileSync } from 'node:fs';
import { randomUUID } from 'node:crypto';
import { access, constants, open, rm, statfs } from 'node:fs/promises';
import { delimiter, join } from 'node:path';
import type { Runtime } from '../../src/interfaces/runtime.ts';
import { connectEngine } from '../lib/docker/engine.ts';
import { unlessLate } from '../lib/waiting/unless-late.ts';
import { hasCode, unless } from '../lib/files/system-calls.ts';
import { controllerProblems } from '../../src/monitoring/problems/checks/hosts.ts';
import type { Problem } from '../../src/monitoring/problems/problem-types.ts';
import { problem } from '../../src/monitoring/problems/problem.ts';

/** A healthy disk syncs a small file in milliseconds. A worn SD card takes seconds. */
const SLOW_MS = 1_000;
/** Other peers wait 3 s for the results, so a check must give up on a hung disk before then. */
const CHECK_MS_MAX = 2_000;
/** Other peers reject a reply that has a message of more than 2,000 characters. */
const REASON_LENGTH_MAX = 500;
const USERNS_SETTING = '/proc/sys/kernel/apparmor_restrict_unprivileged_userns';

type Check = () => Promise<Problem | readonly Problem[] | null>;
export type HostParts = { readonly dir: string; readonly name: string; readonly runtime: Runtime };

/**
 * Finds problems that can only be detected on the host itself.
 * @param write writes and syncs a small file in a folder; returns the duration in ms, or null for a disk that is full or read-only
 */
export async function examineHost(host: HostParts, write = writeMs): Promise<readonly Problem[]> {
  const { name, runtime } = host;
  return await runChecks(name, {
    ...(runtime.kind === 'docker'
      ? { "Docker's limits": () => engineLimits(host) }
      : { 'the sandbox': () => sandbox(host) }),
    'the disk': () => slowDisk(host, write),
    'the runtime': async () => (await runtime.examine?.(name)) ?? null,
  });
}

/**
 * A check that fails becomes a problem, and the other checks still report theirs.
 * @param checks by their subject, such as "the disk"
 */
export async function runChecks(
  name: string,
  checks: Readonly<Record<string, Check>>,
): Promise<readonly Problem[]> {
  const found = await Promise.all(
    Object.entries(checks).map(([subject, check]) =>
      check().catch((error: Error) => unchecked(name, subject, error.message)),
    ),
  );
  return found.flatMap((each) => each ?? []);
}

function unchecked(host: string, name: string, reason: string, isLate: boolean = false): Problem {
  return problem('check_failed', { host, check: { name, why: reason.slice(0, REASON_LENGTH_MAX) }, isLate });
}

/** Without a controller, the Engine drops that limit silently. */
async function engineLimits({ name }: HostParts): Promise<readonly Problem[]> {
  const asked = connectEngine().then((engine) => engine.info() as Promise<Readonly<Record<string, unknown>>>);
  const info = await unlessLate(asked, CHECK_MS_MAX);
  // A busy host is often this slow, so it is not a warning.
  if (info === 'late')
    return [unchecked(name, "Docker's limits", `no response within ${CHECK_MS_MAX / 1_000} s`, true)];
  const fields = { memory: 'MemoryLimit', pids: 'PidsLimit', cpu: 'CPUShares' };
  return controllerProblems(name, 'docker', (each) => info[fields[each]] === false);
}

async function sandbox({ name, runtime }: HostParts): Promise<Problem | null> {
  if (runtime.lacksNamespaces !== true) return null;
  // Some kernels lack this setting, or show it only to root.
  const setting = unless(['ENOENT', 'EACCES'], () => readFileSync(USERNS_SETTING, 'utf8').trim());
  const steps = sandboxHint(name, {
    isInstalled: await isProgram('bwrap'),
    // Root does not need an unprivileged user namespace.
    isForbidden: setting === '1' && process.getuid?.() !== 0,
  });
  return problem('no_sandbox', { host: name, steps });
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
  const result = await unlessLate(write(dir), CHECK_MS_MAX);
  const ms = result === 'late' ? CHECK_MS_MAX : result;
  if (ms === null || ms < SLOW_MS) return null;
  const took = `${ms < CHECK_MS_MAX ? '' : 'more than '}${(Math.min(ms, CHECK_MS_MAX) / 1_000).toFixed(1)} s`;
  return problem('disk_slow', { host: name, took });
}

async function isProgram(name: string): Promise<boolean> {
  const folders = (process.env['PATH'] ?? '').split(delimiter).filter((folder) => folder !== '');
  const found = await Promise.allSettled(folders.map((folder) => access(join(folder, name), constants.X_OK)));
  return found.some(({ status }) => status === 'fulfilled');
}

/** Times a small synced write. Returns null if the disk is full or read-only, which DiskWatch reports. */
async function writeMs(dir: string): Promise<number | null> {
  const path = join(dir, `.examined-${randomUUID()}`);
  const began = performance.now();
  try {
    await using cleanUp = new AsyncDisposableStack();
    await using file = await open(path, 'wx', 0o600);
    cleanUp.defer(() => rm(path, { force: true }));
    await file.write('kith');
    await file.sync();
    return performance.now() - began;
  } catch (error) {
    if (hasCode(error, ['EROFS'])) return null;
    if (hasCode(error, ['ENOSPC']) && (await statfs(dir)).bavail === 0) return null;
    throw error;
  }
}
