import type { Container, ContainerInfo } from 'dockerode';
import { shellQuote } from '../../../../src/lib/text/shell-quote.ts';
import { isGone } from '../../../lib/docker/docker.ts';
import { engineError, inspectContainer, within } from '../../../lib/docker/engine.ts';
import { CgroupPause } from './cgroup-pause.ts';
import { pidsIn, readKernelFile } from './kernel-file.ts';
import { readMapped } from './mapped-files.ts';
import type { MapsHelper } from './maps-helper.ts';
import { readOpened } from './opened-files.ts';
import type { Pausable, PauseOrder, VolumeWriter } from './pausable.ts';

const ASK_MS_MAX = 10_000;
const POST =
  "const [, socketPath, path] = process.argv; setTimeout(process.exit, 30000).unref(); require('http').request({ socketPath, path, method: 'POST' }, () => process.exit()).end()";

export function writableFolders({ Mounts }: ContainerInfo): string[] {
  return Mounts.filter(({ RW, Type }) => RW && Type === 'bind').map(({ Source }) => Source);
}

/** Runs nothing inside the container, whose image may lack a shell. */
export async function containerWriter(container: Container, helper: MapsHelper): Promise<VolumeWriter> {
  const { Pid, Paused } = await stateOf(container);
  const dir = cgroupOf(Pid, container.id);
  // Only the Engine can end its own pause.
  const direct = dir === null || Paused ? null : CgroupPause.find(dir);
  return {
    pausable: direct ?? new EnginePause(container),
    async opened() {
      if (Pid === 0) return [];
      if (dir === null) return await helper.opened(container.id, []);
      const pids = pidsIn(dir);
      return (await readOpened(pids)) ?? (await helper.opened(container.id, pids));
    },
    async mapped() {
      if (Pid === 0) return [];
      if (dir === null) return await helper.mapped(container.id, []);
      const pids = pidsIn(dir);
      return readMapped(pids) ?? (await helper.mapped(container.id, pids));
    },
  };
}

/** Null if this agent cannot see the container's cgroup. */
function cgroupOf(pid: number, id: string): string | null {
  const lines = readKernelFile(`/proc/${pid}/cgroup`);
  const v1 = /^\d+:freezer:(.*)$/m.exec(lines)?.[1];
  const dir =
    v1 === undefined ? `/sys/fs/cgroup${/^0::(.*)$/m.exec(lines)?.[1] ?? ''}` : `/sys/fs/cgroup/freezer${v1}`;
  return dir.includes(id) && pidsIn(dir).includes(pid) ? dir : null;
}

async function stateOf(container: Container): Promise<{ Pid: number; Paused: boolean; Running: boolean }> {
  try {
    return (await inspectContainer(container, ASK_MS_MAX)).State;
  } catch (cause) {
    if (isGone(cause)) return { Pid: 0, Paused: false, Running: false };
    throw engineError('Cannot pause a dyno', cause);
  }
}

class EnginePause implements Pausable {
  readonly #container: Container;

  constructor(container: Container) {
    this.#container = container;
  }

  async pause({ undoWith }: PauseOrder): Promise<void> {
    const { socketPath } = this.#container.modem as { socketPath: string };
    const argv = [process.execPath, '-e', POST, socketPath, `/containers/${this.#container.id}/unpause`];
    undoWith(argv.map((word) => shellQuote(word)).join(' '));
    try {
      await within(ASK_MS_MAX, 'a request to pause a container', this.#container.pause());
    } catch (cause) {
      const { Running, Paused } = await stateOf(this.#container);
      if (Running && !Paused) throw engineError('Cannot pause a dyno', cause);
    }
  }

  async resume(): Promise<boolean> {
    try {
      await within(ASK_MS_MAX, 'a request to unpause a container', this.#container.unpause());
      return true;
    } catch (error) {
      if ((await stateOf(this.#container)).Paused) throw error;
      return false;
    }
  }

  async release(): Promise<void> {
    if ((await stateOf(this.#container)).Paused) await this.resume();
  }
}
