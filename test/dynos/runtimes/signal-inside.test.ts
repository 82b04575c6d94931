import type { Container } from 'dockerode';
import { expect, test, vi } from 'vitest';
import { signalInside } from '../../../agent/dynos/runtimes/docker/inside.ts';

/** An Engine error in the form that the client library throws. */
function refusal(statusCode: number, message: string): Error {
  return Object.assign(new Error(message), { statusCode, json: { message } });
}

/** A container whose processes the Engine cannot list. */
function container(top: Error, exec: () => Promise<unknown>, PidMode = ''): Container {
  const inspect = async (): Promise<unknown> => ({ State: { Pid: 1 }, HostConfig: { PidMode } });
  return { id: 'c', inspect, top: () => Promise.reject(top), exec } as unknown as Container;
}

test('signals from inside the container if the host has no ps', async () => {
  const commands: unknown[] = [];
  const exec = async (options?: unknown): Promise<unknown> => {
    commands.push(options);
    return { start: async () => {} };
  };
  const noPs = refusal(500, 'exec: "ps": executable file not found in $PATH');
  await signalInside(container(noPs, exec), 'SIGTERM');
  expect(commands).toEqual([{ Cmd: ['/bin/sh', '-c', 'kill -TERM -1'] }]);
});

test('ignores a container that exits at any point while being signalled', async () => {
  const gone = refusal(409, 'Container c is not running');
  const exec = (): Promise<unknown> => Promise.reject(gone);
  await signalInside(container(gone, exec), 'SIGTERM');
  await signalInside(container(refusal(500, 'ps: error'), exec), 'SIGTERM');
});

test("signals only the first process of a container that sees the host's processes", async () => {
  const [exec, kill] = [vi.fn<() => Promise<void>>(), vi.fn<() => Promise<void>>()];
  await signalInside(Object.assign(container(refusal(500, 'ps: error'), exec, 'host'), { kill }), 'SIGTERM');
  expect(exec).not.toHaveBeenCalled();
  expect(kill).toHaveBeenCalledWith({ signal: 'SIGTERM' });
});
