import { createInterface } from 'node:readline';
import { PassThrough, type Duplex, type Writable } from 'node:stream';
import type { ContainerCreateOptions } from 'dockerode';
import { unlessGone, within, type Engine } from './engine.ts';

const ASK_MS_MAX = 30_000;

/** A program that answers lines with lines. It exits when its input is destroyed. */
export type LineHelper = { readonly input: Writable; readonly lines: AsyncIterableIterator<string> };

/** Runs such a program in a container without a network, which the Engine removes afterwards. */
export async function startLineHelper(engine: Engine, options: ContainerCreateOptions): Promise<LineHelper> {
  const ask = <T>(request: Promise<T>): Promise<T> =>
    within(ASK_MS_MAX, 'a request to start a helper', request);
  const container = await ask(engine.createContainer(helperOf(options)));
  try {
    const input = (await ask(
      container.attach({ stream: true, stdin: true, stdout: true, hijack: true }),
    )) as Duplex;
    const output = new PassThrough();
    engine.modem.demuxStream(input, output, output);
    input.on('error', () => {});
    input.once('end', () => input.destroy());
    input.once('close', () => output.end());
    const lines = createInterface({ input: output })[Symbol.asyncIterator]();
    await ask(container.start());
    return { input, lines };
  } catch (error) {
    await ask(unlessGone(container.remove({ force: true, v: true })));
    throw error;
  }
}

function helperOf(options: ContainerCreateOptions): ContainerCreateOptions {
  // Docker's AppArmor profile hides all processes that have another profile or none, as in a privileged container.
  const profile = options.HostConfig?.PidMode === 'host' ? ['apparmor=unconfined'] : [];
  return {
    ...options,
    Cmd: [],
    User: '0:0',
    AttachStdin: true,
    AttachStdout: true,
    OpenStdin: true,
    StdinOnce: true,
    HostConfig: {
      AutoRemove: true,
      UsernsMode: 'host',
      NetworkMode: 'none',
      ReadonlyRootfs: true,
      CapDrop: ['ALL'],
      SecurityOpt: ['no-new-privileges', 'label=disable', ...profile],
      LogConfig: { Type: 'none', Config: {} },
      ...options.HostConfig,
    },
  };
}
