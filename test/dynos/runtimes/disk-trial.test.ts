import { pino } from 'pino';
import { afterEach, expect, test, vi } from 'vitest';
import type { Engine } from '../../../agent/lib/docker/engine.ts';
import { describeIsolation, isolationOf } from '../../../agent/dynos/runtimes/docker/isolation.ts';

const NETWORK = { name: 'kith', bridge: 'kith0', gateway: '172.18.0.1', subnets: [], hasIpv6: false };
const INFO = { ServerVersion: '20.10', Driver: 'zfs', DriverStatus: null, SecurityOptions: null };
const never = new Promise<never>(() => {});

type Trial = { readonly create?: () => Promise<void>; readonly remove?: () => Promise<void> };

/** Probes a fake Engine whose storage driver supports quotas. Returns the result and the log lines. */
async function ask({ create, remove }: Trial) {
  const said: string[] = [];
  const container = { id: 'trial', remove: async () => await remove?.() };
  const engine = {
    info: async () => INFO,
    createContainer: async () => (await create?.(), container),
  } as unknown as Engine;
  const log = pino({}, { write: (line: string) => said.push(line) });
  const asked = { peer: 'p', image: 'kith/stack', dynoDiskMiB: 256, log };
  const { disk } = await isolationOf(engine, NETWORK, asked);
  return { diskMiB: disk.diskMiB, said };
}

/** Like `ask`, for an Engine on btrfs whose helper container exits with this output and status. */
async function askBtrfs(output: string, status: number) {
  const containers: object[] = [];
  const container = {
    start: async () => {},
    wait: async () => ({ StatusCode: status }),
    logs: async () => Buffer.from(output),
    remove: async () => {},
  };
  const engine = {
    info: async () => ({ ...INFO, Driver: 'btrfs' }),
    createContainer: async (request: object) => (containers.push(request), container),
  } as unknown as Engine;
  const asked = { peer: 'p', image: 'kith/stack', dynoDiskMiB: 256, log: pino({ level: 'silent' }) };
  const isolation = await isolationOf(engine, NETWORK, asked);
  const sentence = describeIsolation(isolation, isolation.disk.holds);
  return { disk: isolation.disk, sentence, containers };
}

async function refused(statusCode: number): Promise<never> {
  throw Object.assign(new Error('refused'), { statusCode });
}

afterEach(() => {
  vi.useRealTimers();
});

test('detects quota support by creating a container with a quota', async () => {
  expect((await ask({})).diskMiB).toBe(256);
  expect((await ask({ create: () => refused(500) })).diskMiB).toBeNull();
});

test('failing to remove the trial container does not affect the result', async () => {
  const { diskMiB, said } = await ask({ remove: () => refused(500) });
  expect(diskMiB).toBe(256);
  expect(said).toEqual([expect.stringContaining('trial container not removed yet')]);
  expect(await ask({ remove: () => refused(404) })).toEqual({ diskMiB: 256, said: [] });
});

test('times out if the Engine hangs while creating or removing the trial container', async () => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  const making = expect(ask({ create: () => never })).rejects.toMatchObject({ code: 'timeout' });
  await vi.advanceTimersByTimeAsync(10_000);
  await making;
  const removing = ask({ remove: () => never });
  await vi.advanceTimersByTimeAsync(10_000);
  expect((await removing).diskMiB).toBe(256);
});

test('scans btrfs quotas before creating a container with a disk limit', async () => {
  const uuid = '0d1c6e43-60a1-4c4e-9d0e-2f6a4c1b7f10';
  const { disk, sentence, containers } = await askBtrfs(`${uuid}\n`, 0);
  expect(disk).toEqual({ diskMiB: 256, btrfs: uuid, holds: true });
  expect(sentence).toContain(', 256 MiB of disk');
  expect(containers).toEqual([
    expect.not.objectContaining({ HostConfig: expect.objectContaining({ StorageOpt: expect.anything() }) }),
    expect.objectContaining({ HostConfig: { StorageOpt: { size: '256M' } } }),
  ]);
});

test('sets a btrfs limit but reports none if enforcement cannot be verified', async () => {
  const { disk, sentence } = await askBtrfs('Cannot wait for quotas: Operation not permitted\n', 1);
  expect(disk).toEqual({ diskMiB: 256, btrfs: null, holds: false });
  expect(sentence).toContain('; no disk limit');
});
