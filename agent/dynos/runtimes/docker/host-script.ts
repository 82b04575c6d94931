import { text } from 'node:stream/consumers';
import type { ContainerCreateOptions } from 'dockerode';
import { run, RunError } from '../../../../outside/run.ts';
import { reasonOf, unlessGone, within, type Engine } from '../../../lib/docker/engine.ts';
import { withToolbox, type Toolbox } from '../../../lib/docker/toolbox.ts';
import { helperContainer } from './labels.ts';

const RUN_MS_MAX = 30_000;

/** Lets a non-root agent run privileged commands in a helper container. */
export type HostHelper = {
  readonly engine: Engine;
  readonly image: string;
  readonly peer: string;
  /** Makes `image` again after a failure. */
  readonly toolbox?: Pick<Toolbox, 'mend'>;
};

/**
 * Runs a shell script that changes this host's networking: directly as root, otherwise in a helper container.
 * @param args the script's positional arguments
 * @throws Error with the script's stderr
 */
export async function runHostScript(
  script: string,
  args: readonly string[],
  helper: HostHelper,
): Promise<void> {
  const argv = ['-c', script, 'kith-guard', ...args];
  try {
    if (process.getuid?.() === 0) {
      await run('/bin/sh', argv, { withinMs: RUN_MS_MAX });
    } else {
      await withToolbox(helper, () =>
        within(RUN_MS_MAX, 'a request to update firewall rules', runInHelper(argv, helper)),
      );
    }
  } catch (cause) {
    throw new Error(cause instanceof RunError ? cause.reason : reasonOf(cause), { cause });
  }
}

/** A container that runs the host's shell with the host's file system and network. */
export function hostContainer(
  argv: readonly string[],
  helper: HostHelper,
  files: 'ro' | 'rw',
): ContainerCreateOptions {
  return {
    ...helperContainer('firewall-rules', helper),
    Entrypoint: ['/usr/sbin/chroot', '/host', '/bin/sh'],
    Cmd: [...argv],
    HostConfig: {
      NetworkMode: 'host',
      Binds: [`/:/host:${files}`],
      CapDrop: ['ALL'],
      CapAdd: ['NET_ADMIN', 'NET_RAW', 'SYS_CHROOT'],
      SecurityOpt: ['label=disable'],
    },
  };
}

async function runInHelper(argv: readonly string[], helper: HostHelper): Promise<void> {
  const container = await helper.engine.createContainer(hostContainer(argv, helper, 'rw'));
  try {
    await container.start();
    const { StatusCode } = (await container.wait()) as { StatusCode: number };
    if (StatusCode === 0) return;
    const said = await container.attach({ stream: false, logs: true, stderr: true });
    throw new Error((await text(said)).trim() || `the helper container exited with status ${StatusCode}`);
  } finally {
    await unlessGone(container.remove({ force: true }));
  }
}
