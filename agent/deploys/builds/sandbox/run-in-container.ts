import { PassThrough } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import type Docker from 'dockerode';
import { PlatformError } from '../../../../src/errors.ts';
import {
  BUILD_LABEL,
  buildLimits,
  networkSettings,
  removeContainer,
  type BuildEngine,
} from './build-engine.ts';
import { BUILD_MS_MAX } from '../build-timer.ts';
import { eachLine } from '../each-line.ts';
import { withSelinuxLabels } from '../../../lib/docker/selinux.ts';
import { dynoHomeOf, HOST_FULL_LINE, type Ended, type OnLine, type SandboxCommand } from './sandbox.ts';
import { createWithVisible } from './visible-mounts.ts';
import { isRefusal } from '../../../lib/docker/engine.ts';
import { StackEngine } from '../../../lib/docker/stack-engine.ts';
import { helperName } from '../../../lib/docker/helper-name.ts';
import { watchCount, watchHostKills } from '../../../lib/processes/memory-kills.ts';

const PIDS_MAX = 4_096;
const TMP_MIB = 512;
/** Longer than the build timeout. Stops containers whose agent has died. */
const LIFE_SECONDS_MAX = BUILD_MS_MAX / 1_000 + 600;
/** Docker may report a container's exit before it reports the OOM kill. */
const TOLD_MS = 1_000;
const ASK_EVERY_MS = 50;
/** 128 plus the signal number. */
const SIGKILL_STATUS = 137;

/**
 * Runs a command in a container of the stack image. Only the command's folders and the network settings are mounted, at
 * their host paths. The container is killed when `signal` aborts, and removed before this settles.
 */
export async function runInContainer(
  engine: BuildEngine,
  uid: number | null,
  command: SandboxCommand,
  onLine: OnLine,
  signal: AbortSignal,
): Promise<Ended> {
  try {
    return await runOnce(engine, uid, command, onLine, signal);
  } catch (cause) {
    const { docker, image, owner } = engine;
    if (!isRefusal(cause)) throw cause;
    const discarding = new StackEngine(docker).discardIfUnusable(image, { [BUILD_LABEL]: owner });
    const why = await discarding.catch(() => null);
    if (why === null) throw cause;
    throw new PlatformError('build_failed', `Docker's copy of the stack was damaged: ${why}`, {
      hint: 'Kith unpacks it again. Run `kith stack --wait`, then deploy again',
      cause,
    });
  }
}

async function runOnce(
  engine: BuildEngine,
  uid: number | null,
  command: SandboxCommand,
  onLine: OnLine,
  signal: AbortSignal,
): Promise<Ended> {
  signal.throwIfAborted();
  const container = await createWithVisible(networkSettings(command.env), async (settings) =>
    engine.docker.createContainer(
      await withSelinuxLabels(engine.docker, containerOf(engine, uid, command, settings)),
    ),
  );
  const onAbort = (): void => {
    // Fails if the container is not running. A survivor is removed below, or by the next agent.
    container.kill().catch(() => undefined);
  };
  signal.addEventListener('abort', onAbort, { once: true });
  try {
    const stream = await container.attach({ stream: true, stdout: true, stderr: true });
    const [stdout, stderr] = [new PassThrough(), new PassThrough()];
    engine.docker.modem.demuxStream(stream, stdout, stderr);
    stream.once('close', () => [stdout, stderr].map((output) => output.end()));
    stream.once('end', () => [stdout, stderr].map((output) => output.end()));
    const lines = Promise.all([
      eachLine(stdout, (line) => onLine(line, 'stdout')),
      eachLine(stderr, (line) => onLine(line, 'stderr')),
    ]);
    signal.throwIfAborted();
    const isHostFull = watchHostKills();
    const wasAnyKilled = watchCount('oom_kill', ['/proc/vmstat']);
    await container.start();
    // An abort during startup had nothing to kill yet.
    if (signal.aborted) onAbort();
    const { StatusCode } = (await container.wait()) as { StatusCode: number };
    await lines;
    if (signal.aborted) return { status: null, signal: 'SIGKILL' };
    // A build whose worker was killed can end with any status.
    const isKilled = StatusCode === SIGKILL_STATUS;
    if ((isKilled || (StatusCode !== 0 && wasAnyKilled())) && (await isOutOfMemory(container))) {
      onLine(
        isHostFull() ? HOST_FULL_LINE : ` !     The build needed more than ${engine.memoryMiB} MiB of memory`,
        'stderr',
      );
    } else if (isKilled && wasAnyKilled()) {
      // The Engine can miss a kill of either kind.
      const line = ` !     The build was killed. It may use ${engine.memoryMiB} MiB of memory, if that much is free`;
      onLine(isHostFull() ? HOST_FULL_LINE : line, 'stderr');
    }
    return { status: StatusCode, signal: null };
  } catch (error) {
    if (signal.aborted) return { status: null, signal: 'SIGKILL' };
    if (!isLost(error)) throw error;
    throw new PlatformError('build_failed', 'the connection to the Docker Engine was lost during the build', {
      hint: 'Push again: git commit --allow-empty -m again',
      cause: error,
    });
  } finally {
    signal.removeEventListener('abort', onAbort);
    // If the Engine is unreachable, the build's cleanup or the next agent removes the container.
    await removeContainer(container).catch(() => undefined);
  }
}

function containerOf(
  { image, network, owner, memoryMiB }: BuildEngine,
  uid: number | null,
  command: SandboxCommand,
  settings: readonly string[],
): Docker.ContainerCreateOptions {
  const { script, args, env, writable, readable, shown, isOffline = false } = command;
  const bind = (from: string, at: string, isReadOnly: boolean): Docker.MountSettings => ({
    Type: 'bind',
    Source: from,
    Target: at,
    ReadOnly: isReadOnly,
  });
  const readOnly = [...readable, ...settings];
  return {
    name: helperName('build'),
    Image: image,
    Entrypoint: ['timeout', '--signal=KILL', String(LIFE_SECONDS_MAX), 'bash', '-c', script, 'bash'],
    Cmd: [...args],
    Env: Object.entries(env).map(([key, value]) => `${key}=${value}`),
    User: userOf(uid),
    WorkingDir: '/',
    Labels: { [BUILD_LABEL]: owner },
    AttachStdout: true,
    AttachStderr: true,
    HostConfig: {
      NetworkMode: isOffline ? 'none' : network,
      ReadonlyRootfs: true,
      CapDrop: ['ALL'],
      SecurityOpt: ['no-new-privileges'],
      ...buildLimits({ memoryMiB }),
      PidsLimit: PIDS_MAX,
      Ulimits: [{ Name: 'core', Soft: 0, Hard: 0 }],
      Tmpfs: {
        '/tmp': `rw,exec,nosuid,nodev,mode=1777,size=${TMP_MIB}m`,
        '/var/tmp': `rw,exec,nosuid,nodev,mode=1777,size=${TMP_MIB}m`,
      },
      LogConfig: { Type: 'none', Config: {} },
      // Nested mounts must come after the writable folder that contains them.
      Mounts: [
        ...readOnly.map((path) => bind(path, path, true)),
        ...writable.map((path) => bind(path, path, false)),
        ...dynoHomeOf(command).map(({ from, at }) => bind(from, at, false)),
        ...shown.map(({ from, at }) => bind(from, at, true)),
      ],
    },
  };
}

/** Never root: the build user if the agent is root, otherwise the agent's user, which owns the folders. */
function userOf(uid: number | null): string {
  return uid === null ? `${process.getuid?.()}:${process.getgid?.()}` : `${uid}:${uid}`;
}

/** Distinguishes a lost connection from an error response. */
function isLost(error: unknown): boolean {
  return (error as { statusCode?: number }).statusCode === undefined;
}

async function isOutOfMemory(container: Docker.Container): Promise<boolean> {
  for (let waited = 0; ; waited += ASK_EVERY_MS) {
    const { State } = await container.inspect();
    if (State.OOMKilled || waited >= TOLD_MS) return State.OOMKilled;
    await sleep(ASK_EVERY_MS);
  }
}
