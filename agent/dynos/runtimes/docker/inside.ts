import { readFile } from 'node:fs/promises';
import type { Container } from 'dockerode';
import { signalAll } from '../../../lib/processes/process-tree.ts';
import { inspectContainer, reasonOf, statusOf, unlessGone, within } from '../../../lib/docker/engine.ts';

const ASK_MS_MAX = 10_000;

type Signal = 'SIGTERM' | 'SIGKILL' | 'SIGHUP' | 'SIGINT';

/**
 * Signals every process in a container except init, which would forward the signal to only one child or stop the
 * container. Signals from the host if permitted, because a dyno at its process limit cannot run `kill`.
 */
export async function signalInside(container: Container, signal: Signal): Promise<void> {
  if (signal === 'SIGKILL') return await unlessGone(container.kill({ signal }));
  const pids = await pidsOnHost(container);
  if (pids?.length === 0) return;
  if (pids !== null && process.getuid?.() === 0) signalAll(pids, signal);
  else await signalFromInside(container, signal);
}

/** Host pids of the container's processes except init, verified by cgroup. Null if the Engine cannot list them. */
async function pidsOnHost(container: Container): Promise<number[] | null> {
  try {
    const { State, HostConfig } = await inspectContainer(container, ASK_MS_MAX);
    const top = await within(ASK_MS_MAX, 'a request to list processes', container.top());
    const answer = top as { Titles: string[]; Processes: string[][] | null };
    const column = answer.Titles.indexOf('PID');
    const pids = (answer.Processes ?? [])
      .map((row) => Number(row[column]))
      .filter((pid) => pid !== State.Pid);
    // A leased dyno runs without an init. Its wrapper must get the signal before the wrapper's children do.
    const first = HostConfig.Init !== true || HostConfig.PidMode === 'host' ? [State.Pid] : [];
    return await onlyInside(container, [...first, ...pids]);
  } catch (error) {
    const status = statusOf(error);
    if (status === null) throw error;
    // Either the container has exited, or the host has no working `ps` for the Engine to run.
    return status === 404 || status === 409 ? [] : null;
  }
}

/** Checks the cgroup, because pids are reused and the Engine may be in a different pid namespace. */
export async function onlyInside({ id }: Container, pids: readonly number[]): Promise<number[]> {
  const cgroups = await Promise.all(
    pids.map((pid) => readFile(`/proc/${pid}/cgroup`, 'utf8').catch(() => '')),
  );
  return pids.filter((_, index) => cgroups[index]?.includes(id) === true);
}

async function signalFromInside(container: Container, signal: Signal): Promise<void> {
  const name = signal.slice('SIG'.length);
  const kill = async (): Promise<unknown> => {
    // Among the host's processes, `kill -1` would signal them all.
    if ((await container.inspect()).HostConfig.PidMode === 'host') return await container.kill({ signal });
    const exec = await container.exec({ Cmd: ['/bin/sh', '-c', `kill -${name} -1`] });
    return await exec.start({ Detach: true });
  };
  try {
    await within(ASK_MS_MAX, 'a request to send a signal', unlessGone(kill()));
  } catch (error) {
    const reason = reasonOf(error);
    if (/stopped container/.test(reason)) return;
    // If the image has no shell, only its first process can be signalled.
    if (!/executable file not found|no such file/.test(reason)) throw error;
    await unlessGone(container.kill({ signal }));
  }
}
