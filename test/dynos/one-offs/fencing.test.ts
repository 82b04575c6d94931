import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { OneOffLeases } from '../../../agent/dynos/one-offs/one-off-leases.ts';
import type { DynoId, PeerId, VolumeId } from '../../../src/ids.ts';
import { app, APP_ID } from '../../api/resources/builders.ts';
import { openStage, release } from './played-runtime.ts';

const dyno = 'leased' as DynoId;
const MOUNT = { volume: 'v' as VolumeId, copy: 'c', isLeased: true } as const;

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

async function waitingForLease() {
  const stage = openStage();
  stage.volumes = [{ ...MOUNT, peer: '12D3KooWa' as PeerId, name: 'data', path: '/data', stopped: null }];
  const request = { app: APP_ID, dyno, command: 'bash', env: {}, size: null, attach: null };
  const starting = stage.oneOffs.start(app(), release, request, 'Basic');
  await vi.advanceTimersByTimeAsync(0);
  const grant = () => {
    stage.oneOffs.onLease(dyno, { tag: 'leased', until: 1 });
    return starting;
  };
  return { ...stage, grant };
}

test('a new agent takes over the lease of a one-off dyno that still runs', async () => {
  using adopt = vi.spyOn(OneOffLeases.prototype, 'adopt');
  const { runtime, grant } = await waitingForLease();
  await grant();
  const found = { dyno, labels: runtime.specs[0]?.labels ?? {}, address: null, listening: false };
  openStage().oneOffs.adopt({ ...found, exited: { status: 0, signal: null, outOfMemory: false } });
  expect(adopt).not.toHaveBeenCalled();
  openStage().oneOffs.adopt({ ...found, exited: null });
  expect(adopt.mock.calls).toEqual([[dyno, [MOUNT]]]);
});

test('a one-off dyno keeps its lease until it has exited', async () => {
  using leave = vi.spyOn(OneOffLeases.prototype, 'leave');
  const { oneOffs, runtime, grant } = await waitingForLease();
  await grant();
  oneOffs.stop(dyno);
  await vi.advanceTimersByTimeAsync(0);
  expect(leave).not.toHaveBeenCalled();
  runtime.exit(dyno, 0);
  await vi.advanceTimersByTimeAsync(0);
  expect(leave.mock.calls).toEqual([[dyno, true]]);
});

test('a failed start does not count as an exit, because the dyno may be running', async () => {
  using leave = vi.spyOn(OneOffLeases.prototype, 'leave');
  const { runtime, grant } = await waitingForLease();
  runtime.onStart = () => {
    throw new Error('No answer');
  };
  await expect(grant()).rejects.toThrow('No answer');
  expect(leave.mock.calls).toEqual([[dyno, false]]);
});

test('a one-off dyno does not start if its lease is already ending', async () => {
  const { oneOffs, runtime, grant } = await waitingForLease();
  const starting = grant();
  oneOffs.onLease(dyno, { tag: 'leaseEnding', why: 'Not renewed' });
  await expect(starting).rejects.toThrow('the lease of its volume ended');
  expect(runtime.specs).toEqual([]);
});

test('a copy waits for jobs, and keeps new ones waiting only after the first have ended', async () => {
  const stage = openStage();
  const { oneOffs, runtime } = stage;
  const { volume, copy } = MOUNT;
  stage.volumes = [{ volume, copy, peer: '12D3KooWa' as PeerId, name: 'data', path: '/data', stopped: null }];
  const request = { app: APP_ID, command: 'report', env: {}, size: null, attach: null, isJob: true } as const;
  const start = (id: string) => oneOffs.start(app(), release, { ...request, dyno: id as DynoId }, 'Basic');
  const end = (id: string) => {
    runtime.exit(id as DynoId, 0);
    return vi.advanceTimersByTimeAsync(0);
  };
  await start('first');
  const onFree = vi.fn<(bar: Disposable) => void>();
  void oneOffs.volumeUsers.outwait([volume], new AbortController().signal, () => {}).then(onFree);
  await start('second');
  await end('first');
  await expect(start('third')).rejects.toThrow('its volume "data" is being copied');
  expect(onFree).not.toHaveBeenCalled();
  await end('second');
  onFree.mock.calls[0]![0][Symbol.dispose]();
  await start('fourth');
  (await oneOffs.volumeUsers.outwait([volume], AbortSignal.abort(), () => {}))[Symbol.dispose]();
  // The job outlasts a restart of the agent, but neither it nor a shell holds up a shutdown.
  expect(oneOffs.volumeUsers.find(volume, 'staying')).toMatchObject({ dyno: 'fourth' });
  await oneOffs.start(
    app(),
    release,
    { app: APP_ID, dyno, command: 'bash', env: {}, size: null, attach: null },
    'Basic',
  );
  oneOffs.volumeUsers.giveWay();
  using _ = await oneOffs.volumeUsers.outwait([volume], AbortSignal.abort(), () => {});
  expect(oneOffs.volumeUsers.find(volume, 'staying')).toBeNull();
});
