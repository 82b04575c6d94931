import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { machine } from 'node:os';
import { join } from 'node:path';
import { pino } from 'pino';
import { expect, onTestFinished, test, vi } from 'vitest';
import { Tasks } from '../../../agent/lib/waiting/tasks.ts';
import { OneOffLeases } from '../../../agent/dynos/one-offs/one-off-leases.ts';
import { adoptedFrom } from '../../../agent/peer/dyno-labels.ts';
import { DynoManager } from '../../../agent/peer/dyno-manager.ts';
import { LeaseFiles } from '../../../agent/peer/lease-files.ts';
import { containerOf } from '../../../agent/dynos/runtimes/docker/container-spec.ts';
import { guardingHolder } from '../../../agent/dynos/runtimes/docker/networks/guarding-holder.ts';
import { SLEEPING_GUARD } from '../../../agent/dynos/runtimes/lib/sleeping-guard.ts';
import { confineWithBubblewrap } from '../../../agent/dynos/runtimes/process/bubblewrap.ts';
import { guardLease } from '../../../agent/dynos/runtimes/process/guard-lease.ts';
import { launchOf } from '../../../agent/dynos/runtimes/process/launch.ts';
import { openSandbox, type Sandbox } from '../../../agent/dynos/runtimes/process/sandbox.ts';
import { beginLife } from '../../../src/dynos/life/life.ts';
import type { DynoId, PeerId, VolumeId } from '../../../src/ids.ts';
import type { DynoSpec } from '../../../src/interfaces/runtime.ts';
import type { PeerEvent } from '../../../src/peer/events.ts';
import type { WantedSlot } from '../../../src/dynos/placement/types.ts';
import { testChores } from '../../helpers/chores.ts';
import { tempDir } from '../../helpers/temp-dir.ts';
import { wantedSlot } from '../placement/builders.ts';
import { dynoSpec } from './dyno-spec.ts';

const log = pino({ level: 'silent' });
const DYNO = 'dyno' as DynoId;
const MOUNT = {
  volume: 'data' as VolumeId,
  name: 'data',
  copy: 'a',
  path: '/data',
  peer: 'a' as PeerId,
  stopped: null,
  isLeased: true,
} as const;
const LEASED = dynoSpec({ id: 'slug', format: 'slug' } as never, 'run', { leaseFile: '/leases/dyno' });

async function leaseFiles() {
  const dir = await tempDir();
  onTestFinished(async () => dir[Symbol.asyncDispose]());
  return new LeaseFiles(dir.path, null);
}

test.for([
  ['holds until the end', 'at 9.99; at 10.00', 'holds ended'],
  ['follows a renewal', 'echo 20000 20000 >lease; at 9.99; at 19.99; at 20.00', 'holds holds ended'],
  [
    'ignores a renewal that it sees after the end',
    'echo 20000 20000 >lease; at 10.00; at 10.00',
    'ended ended',
  ],
  ['ignores a half-written renewal', 'echo 90000 10000 >lease; at 9.99; at 10.00', 'holds ended'],
  ['keeps the last end if its file is gone', 'rm lease; at 9.99; at 10.00', 'holds ended'],
  ['gives up without a clock', 'at 1.00; UPTIME=missing; at 1.00', 'holds ended'],
] as const)('a guard %s', async ([, steps, outcome]) => {
  await using dir = await tempDir();
  const script = `LEASE=lease UPTIME=uptime; echo 10000 10000 >lease; . "$0"
    at() { echo "$1 0" >uptime; holds && echo holds || echo ended; }; ${steps}`;
  const guard = join(import.meta.dirname, '../../../agent/dynos/runtimes/lib/lease-guard.sh');
  const { stdout } = spawnSync('bash', ['-c', script, guard], { cwd: dir.path, encoding: 'utf8' });
  expect(stdout.trim().replaceAll('\n', ' ')).toBe(outcome);
});

test.for([
  ['its end comes nearer', '2**62', '1.00', '5 5'],
  ['its lease is ended by order', '2**62', '1.00', '0 0\n'],
  ['it sees a renewal only after the end', '900000+0', '900.00', '2**62 2**62'],
  ['it loses its clock', '2**62', '', '2**62 2**62'],
  ['its file is gone at the end', '900000+0', '900.00', null],
] as const)('a sleeping guard kills when %s', async ([, end, uptime, next]) => {
  await using dir = await tempDir();
  const at = (name: string) => join(dir.path, name);
  writeFileSync(at('lease'), `${end} ${end}\n`);
  writeFileSync(at('uptime'), '1.00 0\n');
  using dyno = spawn('sleep', ['600'], { detached: true });
  const args = ['kith-lease', machine(), at('lease'), '0', String(dyno.pid)];
  // A file stands in for the kernel's clock, so that the time can jump as after a suspension.
  const script = SLEEPING_GUARD.replace(
    'syscall($GET_TIME, $BOOTTIME, $time) == 0',
    () => `syscall $GET_TIME, $BOOTTIME, $time; my ($shown) = words('${at('uptime')}')`,
  ).replace('$seconds * 1000', () => '$shown * 1000');
  using guard = spawn('perl', ['-e', script, ...args]);
  const info = `/proc/${guard.pid}/fdinfo`;
  // An absolute timer on CLOCK_BOOTTIME, which counts while the host is suspended.
  await expect
    .poll(
      () =>
        readdirSync(info)
          .map((fd) => readFileSync(join(info, fd), 'utf8'))
          .join(''),
      { timeout: 20_000 },
    )
    .toMatch(/clockid: 7\nticks: 0\nsettime flags: 01/);
  writeFileSync(at('later'), uptime);
  renameSync(at('later'), at('uptime'));
  if (next === null) rmSync(at('lease'));
  else writeFileSync(at('lease'), next);
  expect(await once(dyno, 'exit')).toEqual([null, 'SIGKILL']);
});

test.for(['perl', 'no-perl'])("a container's guard counts from the origin in its file (%s)", async (perl) => {
  const lease = (await leaseFiles()).path(DYNO);
  writeFileSync(lease, '9000000000000 9000000000000\norigin -9000000000000\n');
  const [program, ...args] = (guardingHolder({}, { leaseFile: lease }).Entrypoint as string[]).map((arg) =>
    arg.replaceAll('bin/perl', `bin/${perl}`).replace('/run/lease', lease),
  );
  using guard = spawn(program!, args);
  expect(await once(guard, 'exit')).toEqual([0, null]);
});

test('a process does not start after its lease', async () => {
  const files = await leaseFiles();
  files.extend(DYNO, 1);
  const [program, ...args] = guardLease(files.path(DYNO));
  expect(String(spawnSync(program!, [...args, 'echo', 'started']).stdout)).toBe('its lease has ended\n');
});

test.for(['perl', 'no-perl'])(
  'a process and its children are killed at the end of the lease, even if they ignore SIGTERM (%s)',
  async (perl) => {
    const files = await leaseFiles();
    files.extend(DYNO, 1e14);
    const [program, ...args] = guardLease(files.path(DYNO)).map((arg) =>
      arg.replaceAll('bin/perl', `bin/${perl}`),
    );
    const script = 'trap "" TERM; (echo up; sleep 60; echo survived) & wait';
    const dyno = spawn(program!, [...args, 'bash', '-c', script], { detached: true });
    let output = '';
    dyno.stdout.on('data', (chunk: Buffer) => {
      output += String(chunk);
      files.extend(DYNO, 1);
    });
    expect([await once(dyno, 'close'), output]).toEqual([[null, 'SIGKILL'], 'up\n']);
  },
);

test('a leased process starts under its guard, with and without a sandbox', async () => {
  const plain = await openSandbox('off', '', false, log);
  const wrapped: Sandbox = { ...plain, confine: (options) => confineWithBubblewrap(options, {} as never) };
  const guard = guardLease(LEASED.leaseFile);
  for (const sandbox of [plain, wrapped]) {
    const place = {
      files: { etc: '/etc' } as never,
      uid: null,
      port: null,
      sandbox,
      owner: '',
      devices: [],
      cgroup: null,
    };
    expect(launchOf(LEASED, place).argv.slice(0, guard.length)).toEqual(guard);
  }
});

test('a leased container lives in the pid namespace of a guard that has another user', () => {
  const dyno = containerOf(LEASED, {
    peer: 'a',
    networkHolder: { id: 'guard' },
    port: null,
    diskMiB: null,
  } as never);
  const guard = guardingHolder({}, { leaseFile: '/lease' });
  expect(dyno.HostConfig?.PidMode).toBe('container:guard');
  expect(guard.User).not.toBe(dyno.User);
  expect(guard.Entrypoint?.[2]).toMatch(/^outlast /m);
  expect(guard.HostConfig?.Mounts).toMatchObject([{ Source: '/lease' }]);
});

test('the guard of a container with its own init may kill it from outside', () => {
  const guard = guardingHolder({}, { leaseFile: '/lease', idFile: '/id' });
  expect(guard).toMatchObject({ User: '0:0', HostConfig: { PidMode: 'host', CapAdd: ['KILL'] } });
  expect(guard.Entrypoint?.at(-1)).toContain('/run/guarded');
});

test('a lease file changes in place, and a half-written one grants nothing', async () => {
  const files = await leaseFiles();
  const inodes = [1_000, 2_000].map((until) => {
    files.extend(DYNO, until);
    return statSync(files.path(DYNO)).ino;
  });
  expect([inodes[1], files.read(DYNO)]).toEqual([inodes[0], 2_000]);
  writeFileSync(files.path(DYNO), '9000 2000\n');
  expect(files.read(DYNO)).toBe(0);
});

async function managerOf(patch: Partial<WantedSlot>) {
  const [files, chores] = [await leaseFiles(), testChores()];
  const runtime = {
    onEvent: vi.fn(),
    start: vi.fn<(spec: DynoSpec) => void>(),
    signal: vi.fn(),
    remove: vi.fn(),
  };
  const manager = new DynoManager({
    tasks: new Tasks(log),
    chores,
    onAvailable: () => {},
    log,
    runtime,
    leaseFiles: files,
    blobs: { path: String },
    positions: { forget: () => {} },
    environment: () => ({}),
    mountOf: () => ({}),
    onUnmounted: () => {},
  } as never);
  const start = { dyno: DYNO, slot: wantedSlot('blog/web.1', patch), claimedAt: { ms: 0, n: 0 }, crashes: 0 };
  return {
    manager,
    runtime,
    files,
    chores,
    life: { ...beginLife(start, { mono: 0, wall: 0 }).state, token: 7 },
  };
}

test.for<Partial<WantedSlot>>([{ singleton: true }, { volumes: [MOUNT] }])(
  'the runtime and the next agent learn of a lease: %#',
  async (patch) => {
    const { manager, runtime, files, life } = await managerOf(patch);
    manager.perform(life, { tag: 'guard', until: 5_000 });
    manager.perform(life, { tag: 'start' });
    const [spec] = runtime.start.mock.calls[0]!;
    expect(files.read(DYNO)).toBe(5_000);
    expect(spec).toMatchObject({ leaseFile: files.path(DYNO), env: { KITH_FENCING_TOKEN: '7' } });
    const found = { dyno: DYNO, address: null, listening: true, exited: null, labels: spec.labels };
    expect(adoptedFrom(found)).toMatchObject({ slot: patch, token: 7 });
  },
);

test.for([{ tag: 'start' }, { tag: 'signal', signal: 'SIGTERM' }] as const)(
  'a volume is in use from a $tag until the runtime has removed the dyno',
  async (effect) => {
    const { manager, runtime, chores, life } = await managerOf({ volumes: [MOUNT] });
    manager.perform(life, effect);
    runtime.remove.mockRejectedValueOnce(new Error('The runtime is away'));
    manager.remove(DYNO);
    for (const isMounted of [true, false]) {
      await chores.settled();
      expect(manager.isMounted(MOUNT.volume)).toBe(isMounted);
      for (const on of [false, true]) runtime.onEvent.mock.calls[0]![0]({ tag: 'available', on });
    }
  },
);

test('a one-off dyno starts only under a guard, and the peer hears of its mounts', async () => {
  const files = await leaseFiles();
  const events: PeerEvent[] = [];
  const leases = new OneOffLeases({
    files,
    dispatch: (event) => void events.push(event),
    whyUnleased: () => null,
  });
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
  onTestFinished(() => void vi.useRealTimers());
  const refused = leases.enter(DYNO, [MOUNT], 'bash');
  vi.advanceTimersByTime(60_000);
  await expect(refused).rejects.toThrow('was not granted');
  const granted = leases.enter(DYNO, [MOUNT], 'bash');
  leases.onLeased(DYNO, { tag: 'leased', until: 5_000 });
  expect(await granted).toEqual({ leaseFile: files.path(DYNO) });
  leases.adopt(DYNO, [MOUNT]);
  await leases.leave(DYNO, false);
  expect(events.slice(1)).toMatchObject([{ mounts: [MOUNT] }, { leasedUntil: 5_000 }, { hasExited: false }]);
});
