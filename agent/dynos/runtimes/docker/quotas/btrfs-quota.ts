import { readFile } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Container } from 'dockerode';
import { readScript } from '../../../../../outside/read-script.ts';
import { createContainer, unlessGone, within } from '../../../../lib/docker/engine.ts';
import { unlessMissing } from '../../../../lib/files/disk.ts';
import type { HostHelper } from '../host-script.ts';
import { helperContainer } from '../labels.ts';

const ASK_MS_MAX = 10_000;
const START_MS_MAX = 60_000;

const SCRIPT = readScript(import.meta.dirname, 'btrfs-quota.pl');

/**
 * Ensures that btrfs tracks containers' disk usage, which it needs to enforce their limits. A scan can take under a
 * second or several hours. After `msMax` it continues in the background.
 * @param helper runs the commands, because the agent may be unable to see or access the Engine's disk
 * @param task `recount` if the quota data is inconsistent
 * @returns the UUID of the file system
 * @throws Error with the helper's error message
 */
export async function countQuotas(
  helper: HostHelper,
  task: 'count' | 'recount',
  msMax: number,
): Promise<string> {
  const request = {
    ...helperContainer('disk-usage-scan', helper),
    Entrypoint: ['perl', '-e', SCRIPT, task],
    Cmd: [],
    User: '0:0',
    HostConfig: {
      NetworkMode: 'none',
      UsernsMode: 'host',
      CapDrop: ['ALL'],
      CapAdd: ['SYS_ADMIN'],
      SecurityOpt: ['no-new-privileges'],
      LogConfig: { Type: 'local', Config: {} },
    },
  };
  const container = await createContainer(helper.engine, request, START_MS_MAX);
  try {
    await within(START_MS_MAX, 'a request to start a container', container.start());
    const status = await statusWithin(container, msMax);
    const logs = container.logs({ stdout: true, stderr: true });
    const said = (await within(ASK_MS_MAX, 'a request for container logs', logs)).toString('latin1');
    const uuid = /[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}/.exec(said)?.[0];
    if ((status === 0 || status === null) && uuid !== undefined) return uuid;
    throw new Error(/Cannot .*/.exec(said)?.[0] ?? `the helper container exited with status ${status}`);
  } finally {
    await unlessGone(container.remove({ force: true }));
  }
}

/** Returns null if the container is still running after `ms`. */
async function statusWithin(container: Container, ms: number): Promise<number | null> {
  const stop = new AbortController();
  const ended = container.wait({ abortSignal: stop.signal }) as Promise<{ readonly StatusCode: number }>;
  try {
    const status = ended.then(({ StatusCode }) => StatusCode);
    return await Promise.race([status, sleep(ms, null, { signal: stop.signal })]);
  } finally {
    stop.abort();
  }
}

/**
 * Whether btrfs has marked its quota data as inconsistent. It then enforces no limits until a rescan. Kernels before
 * 6.1 do not report this state and keep enforcing limits.
 */
export async function hasLostCount(uuid: string): Promise<boolean> {
  const flag = await unlessMissing(readFile(`/sys/fs/btrfs/${uuid}/qgroups/inconsistent`, 'utf8'));
  return flag?.trim() === '1';
}
