import { createInterface } from 'node:readline';
import { finished, PassThrough, type Duplex, type Writable } from 'node:stream';
import type { ContainerCreateOptions } from 'dockerode';
import { unlessGone, within, type Engine } from './engine.ts';

const ASK_MS_MAX = 30_000;

/** A program that answers lines with lines. It exits when its input is destroyed. */
export type LineHelper = { readonly input: Writable; readonly lines: AsyncIterableIterator<string> };

/** Runs such a program in a container without a network, which the Engine removes afterwards. */
export async function startLineHelper(engine: Engine, options: ContainerCreateOptions): Promise<LineHelper> {
  const input = await startAttached(engine, helperOf(options));
  const output = new PassThrough();
  engine.modem.demuxStream(input, output, output);
  // Unlike a listener for `close`, this also notices a helper that has ended already.
  finished(input, () => output.end());
  return { input, lines: createInterface({ input: output })[Symbol.asyncIterator]() };
}

/** Starts a helper that reads its input, and is removed when the returned connection ends. Its output is in frames. */
export async function startAttached(engine: Engine, plain: ContainerCreateOptions): Promise<Duplex> {
  const ask = <T>(request: Promise<T>): Promise<T> =>
    within(ASK_MS_MAX, 'a request to start a helper', request);
  const container = await ask(
    engine.createContainer({
      ...plain,
      OpenStdin: true,
      StdinOnce: true,
      HostConfig: { AutoRemove: true, LogConfig: { Type: 'none', Config: {} }, ...plain.HostConfig },
    }),
  );
  try {
    const streams = { stream: true, stdin: true, stdout: true, hijack: true };
    const connection = (await ask(container.attach(streams))) as Duplex;
    connection.on('error', () => {}).on('end', () => connection.destroy());
    await ask(container.start());
    return connection;
  } catch (error) {
    await ask(unlessGone(container.remove({ force: true, v: true })));
    throw error;
  }
}

function helperOf(options: ContainerCreateOptions): ContainerCreateOptions {
  // Docker's AppArmor profile hides all processes that have another profile or none, as in a privileged container.
  const profile = options.HostConfig?.PidMode === 'host' ? ['apparmor=unconfined'] : [];
  return {
    User: '0:0',
    ...options,
    Cmd: [],
    AttachStdin: true,
    AttachStdout: true,
    HostConfig: {
      UsernsMode: 'host',
      NetworkMode: 'none',
      ReadonlyRootfs: true,
      CapDrop: ['ALL'],
      SecurityOpt: ['no-new-privileges', 'label=disable', ...profile],
      ...options.HostConfig,
    },
  };
}
