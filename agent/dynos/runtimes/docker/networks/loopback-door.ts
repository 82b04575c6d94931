import { chmod, mkdir, mkdtemp, rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { Duplex } from 'node:stream';
import { firstByte } from '../../../../../outside/channels/forwarding.ts';
import { readScript } from '../../../../../outside/read-script.ts';
import { DYNO_UID } from '../../../../../src/dynos/containers/users.ts';
import { engineError, within } from '../../../../lib/docker/engine.ts';
import { startLineHelper } from '../../../../lib/docker/line-helper.ts';
import { withToolbox } from '../../../../lib/docker/toolbox.ts';
import { openSocket } from '../../../../lib/open-socket.ts';
import { bind } from '../bind.ts';
import { helperContainer } from '../labels.ts';
import type { DockerParts } from '../parts.ts';

const SCRIPT = readScript(import.meta.dirname, 'loopback-door.pl');
const MOUNT = '/run/door';
const SOCKET = 's';
const START_MS_MAX = 15_000;
const IDLE_MS = 60_000;
const MEMORY_BYTES = 256 * 2 ** 20;
/** Each connection takes two. */
const PROCESSES_MAX = 1_024;

type Helper = { readonly path: string; readonly stop: () => void };

/** Each agent first removes the sockets that a killed one has left. */
const folders = new WeakMap<DockerParts, Promise<string>>();

/**
 * Reaches the ports that a dyno has opened only on its loopback. A helper container joins its network, so the dyno's
 * image needs no programs. The helper ends a minute after its last connection, or with the agent.
 */
export class LoopbackDoor {
  readonly #parts: DockerParts;
  readonly #networkHolder: string;
  readonly #ports = new Set<number>();
  #helper: Promise<Helper> | null = null;
  #users = 0;
  #idle: NodeJS.Timeout | undefined;

  constructor(parts: DockerParts, networkHolder: string) {
    this.#parts = parts;
    this.#networkHolder = networkHolder;
  }

  /** Whether the last connection to this port went through here. A firewall in the dyno makes other attempts slow. */
  hasLedTo(port: number): boolean {
    return this.#ports.has(port);
  }

  /** Null if nothing listens there. */
  async connect(port: number): Promise<Duplex | null> {
    this.#users += 1;
    clearTimeout(this.#idle);
    const socket = await this.#reach().catch((cause: unknown) => {
      this.#leave();
      throw engineError("Cannot reach the dyno's loopback", cause);
    });
    socket.once('close', () => this.#leave()).write(Uint8Array.of(port >> 8, port & 0xff));
    if ((await firstByte(socket)) !== null) {
      this.#ports.add(port);
      return socket;
    }
    this.#ports.delete(port);
    socket.destroy();
    return null;
  }

  async #reach(): Promise<Duplex> {
    const helper = (this.#helper ??= this.#start());
    try {
      return await openSocket({ path: (await helper).path }, START_MS_MAX);
    } catch (error) {
      if (this.#helper === helper) this.#stop();
      throw error;
    }
  }

  #leave(): void {
    this.#users -= 1;
    if (this.#users === 0) this.#idle = setTimeout(() => this.#stop(), IDLE_MS).unref();
  }

  #stop(): void {
    this.#helper?.then(({ stop }) => stop()).catch(() => undefined);
    this.#helper = null;
  }

  async #start(): Promise<Helper> {
    const parts = this.#parts;
    const { helper, closing, tasks } = parts;
    const folder = await mkdtemp(`${await folderOf(parts)}/`);
    const stack = new DisposableStack();
    const stop = (): void => stack.dispose();
    stack.defer(() => tasks.run('remove a socket', () => rm(folder, { recursive: true, force: true })));
    try {
      // The helper has another user than the agent. The folder above keeps everyone else out.
      await chmod(folder, 0o777);
      const { input, lines } = await withToolbox(helper, () =>
        startLineHelper(helper.engine, {
          ...helperContainer('forward', helper),
          Entrypoint: ['/usr/bin/perl', '-e', SCRIPT, `${MOUNT}/${SOCKET}`],
          StopSignal: 'SIGKILL',
          User: `${DYNO_UID}:${DYNO_UID}`,
          HostConfig: {
            NetworkMode: `container:${this.#networkHolder}`,
            Mounts: [bind(folder, MOUNT, false)],
            Memory: MEMORY_BYTES,
            PidsLimit: PROCESSES_MAX,
          },
        }),
      );
      stack.defer(() => input.destroy());
      closing.throwIfAborted();
      closing.addEventListener('abort', stop);
      stack.defer(() => closing.removeEventListener('abort', stop));
      const first = await within(START_MS_MAX, 'a request to start a helper', lines.next());
      if (first.done === true) throw new Error('the helper container has exited');
      return { path: join(folder, SOCKET), stop };
    } catch (error) {
      stop();
      throw error;
    }
  }
}

async function folderOf(parts: DockerParts): Promise<string> {
  const path = join(parts.dir, 'docker', 'doors');
  const emptied =
    folders.get(parts) ??
    rm(path, { recursive: true, force: true }).then(
      () => path,
      () => path,
    );
  folders.set(parts, emptied);
  await mkdir(await emptied, { recursive: true, mode: 0o700 });
  return path;
}
