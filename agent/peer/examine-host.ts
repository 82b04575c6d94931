import { readFileSync } from 'node:fs';
import { access, constants } from 'node:fs/promises';
import { delimiter, join } from 'node:path';
import type { Runtime } from '../../src/interfaces/runtime.ts';
import { connectEngine } from '../lib/docker/engine.ts';
import { unlessLate } from '../lib/waiting/unless-late.ts';
import { unless } from '../lib/files/system-calls.ts';
import { controllerProblems } from '../../src/monitoring/problems/checks/hosts.ts';
import type { Problem } from '../../src/monitoring/problems/problem-types.ts';
import { problem } from '../../src/monitoring/problems/problem.ts';

/** Other peers wait 3 s for the results, so a check must give up before then. */
const CHECK_MS_MAX = 2_000;
/** Other peers reject a reply that has a message of more than 2,000 characters. */
const REASON_LENGTH_MAX = 500;
const USERNS_SETTING = '/proc/sys/kernel/apparmor_restrict_unprivileged_userns';

type Check = () => Promise<Problem | readonly Problem[] | null>;
export type HostParts = {
  readonly name: string;
  readonly runtime: Runtime;
};

/** Finds problems that can only be detected on the host itself. */
export async function examineHost(host: HostParts): Promise<readonly Problem[]> {
  const { name, runtime } = host;
  return await runChecks(name, {
    ...(runtime.kind === 'docker'
      ? { "Docker's limits": () => engineLimits(host) }
      : { 'the sandbox': () => sandbox(host) }),
    'the runtime': async () => (await runtime.examine?.(name)) ?? null,
  });
}

/**
 * A check that fails becomes a problem, and the other checks still report theirs.
 * @param checks by their subject, such as "the runtime"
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

async function isProgram(name: string): Promise<boolean> {
  const folders = (process.env['PATH'] ?? '').split(delimiter).filter((folder) => folder !== '');
  const found = await Promise.allSettled(folders.map((folder) => access(join(folder, name), constants.X_OK)));
  return found.some(({ status }) => status === 'fulfilled');
}
