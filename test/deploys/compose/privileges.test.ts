import { join } from 'node:path';
import { expect, test } from 'vitest';
import { countGpus } from '../../../agent/dynos/runtimes/docker/gpus.ts';
import { withPrivileges } from '../../../agent/dynos/runtimes/docker/privileges.ts';
import { gpuResources, privilegeKeys, systemMounts } from '../../../cli/lib/deploys/export/privilege-keys.ts';
import type { PeerFacts } from '../../../src/facts.ts';
import { unmetNeed } from '../../../src/dynos/placement/host-needs.ts';
import { tempDir } from '../../helpers/temp-dir.ts';
import { writeFiles } from './folder.ts';
import { plan } from './plan.ts';

async function planOne(keys: string, isAllowed = true) {
  const { services, wishes, notes } = await plan(
    `services: { a: { image: a, ${keys} } }`,
    {},
    { allows: () => isAllowed },
  );
  return { ...(services[0] ?? expect.unreachable()), wishes, notes };
}

test.each([
  ['privileged: true', true, { Privileged: true, SecurityOpt: [] }],
  ['cap_add: [net_admin]', false, { CapAdd: expect.arrayContaining(['NET_ADMIN', 'NET_RAW', 'SETFCAP']) }],
  ['cap_add: [SYS_NICE]', false, { CapAdd: expect.not.arrayContaining(['NET_RAW']) }],
  [
    'cap_add: [SYS_MODULE], security_opt: [no-new-privileges]',
    true,
    { SecurityOpt: ['no-new-privileges=true'] },
  ],
  ['sysctls: [net.ipv4.ip_forward=1]', false, { Sysctls: { 'net.ipv4.ip_forward': '1' } }],
  [
    'security_opt: ["seccomp:unconfined"]',
    true,
    { SecurityOpt: ['no-new-privileges', 'seccomp=unconfined'] },
  ],
  ['pid: host', true, { PidMode: 'host' }],
  ['cgroup: host', false, { CgroupnsMode: 'host' }],
  ['volumes: ["/var/run/docker.sock:/s:ro"]', true, { Mounts: [{ Source: '/engine', Target: '/s' }] }],
  ['volumes: ["/sys:/sys:ro"]', true, { Mounts: [{ Source: '/sys', ReadOnly: true }] }],
  ['volumes: ["/lib/modules:/m:ro"]', false, { Binds: ['/lib/modules:/m:ro'] }],
  ['runtime: nvidia', false, { DeviceRequests: [{ Count: -1 }] }],
  ['gpus: [{ count: 2 }]', false, { DeviceRequests: [{ Count: 2 }] }],
  [
    'deploy: { resources: { reservations: { devices: [{ device_ids: ["1"], capabilities: [gpu, video] }] } } }',
    false,
    { DeviceRequests: [{ DeviceIDs: ['1'], Capabilities: [['gpu', 'video']] }] },
  ],
])('%s needs consent, reaches the Engine and survives an export', async (keys, equalsRoot, HostConfig) => {
  expect(await planOne(keys, false)).toMatchObject({
    privileges: [],
    notes: [{ text: expect.stringContaining('--allow privileges') }],
  });
  const { privileges, wishes, notes } = await planOne(keys);
  expect({ wishes, notes }).toMatchObject({ wishes: [{ equalsRoot }], notes: [] });
  const plain = { HostConfig: { SecurityOpt: ['no-new-privileges'] } };
  expect(withPrivileges(plain, { privileges, isPulled: true, mayBeRoot: true }, '/engine')).toMatchObject({
    HostConfig,
  });
  const settings = { privileges, root: true };
  const exported = {
    ...privilegeKeys(settings),
    volumes: systemMounts(settings),
    deploy: gpuResources(settings),
  };
  expect((await planOne(JSON.stringify(exported).slice(1, -1))).privileges).toEqual(privileges);
});

test.each([
  'privileged: maybe',
  'cap_add: { a: b }',
  'sysctls: [vm.swappiness=1]',
  'pid: "service:b"',
  'security_opt: [seccomp=a.json]',
  'gpus: some',
])('%s is only a note', async (keys) => {
  expect(await planOne(keys)).toMatchObject({ wishes: [], notes: [{ blocks: false }] });
});

test('a service that only limits itself needs no consent', async () => {
  const { wishes, settings } = await planOne(
    'cap_drop: [ALL], cap_add: [CHOWN], security_opt: [no-new-privileges]',
  );
  expect(wishes).toEqual([]);
  expect(settings.cap_drop).toContain('KILL');
  expect(settings.cap_drop).not.toContain('CHOWN');
});

test('a host needs the driver, the toolkit, enough GPUs and a new agent', async () => {
  await using dir = await tempDir();
  writeFiles(dir.path, { 'gpus/0000:01:00.0/information': '', 'bin/nvidia-container-runtime-hook': '' });
  const need = (driver: string, toolkit: string, which: string) =>
    unmetNeed({ gpus: countGpus(join(dir.path, driver), join(dir.path, toolkit)) } as PeerFacts, {
      privileges: [{ kind: 'gpus', which }],
    });
  expect(need('gpus', 'bin', 'all')).toBeNull();
  expect(need('none', 'bin', 'all')).toContain('no NVIDIA GPU');
  expect(need('gpus', 'none', 'all')).toContain('no NVIDIA GPU');
  expect(need('gpus', 'bin', 'device=1')).toContain('too few');
});

test('only devices that equal root need consent', async () => {
  const root =
    'sda nvme0 mmcblk0p1 disk/by-id mapper/data loop0 sg0 mem bus/usb uinput tty1 driver stick'.split(' ');
  const others = 'ttyUSB0 zigbee serial/by-id/stick dri/ dri/renderD128 snd video0 net/tun fuse'.split(' ');
  const { wishes } = await planOne(
    `devices: [${[...root, ...others].map((name) => `/dev/${name}`).join(', ')}]`,
  );
  expect(wishes).toMatchObject(root.map((name) => ({ key: `device /dev/${name}`, equalsRoot: true })));
});
