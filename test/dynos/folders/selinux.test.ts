import { expect, test } from 'vitest';
import type { Engine } from '../../../agent/lib/docker/engine.ts';
import { withSelinuxLabels } from '../../../agent/lib/docker/selinux.ts';
import { bind } from '../../../agent/dynos/runtimes/docker/bind.ts';

const engineWith = (option: string) =>
  ({ info: async () => ({ SecurityOptions: [option] }) }) as unknown as Engine;
const uptime = bind('/proc/uptime', '/run/uptime', true);
const Mounts = [bind('/var/lib/kith/a', '/data', false), bind('/var/lib/kith/b', '/etc/hosts', true), uptime];
const options = { HostConfig: { Mounts } };

test('changes nothing without SELinux', async () => {
  expect(await withSelinuxLabels(engineWith('name=apparmor'), options)).toBe(options);
});

test("labels Kith's files, but not those of the system", async () => {
  expect((await withSelinuxLabels(engineWith('name=selinux'), options)).HostConfig).toEqual({
    Binds: ['/var/lib/kith/a:/data:rw,z', '/var/lib/kith/b:/etc/hosts:ro,z'],
    Mounts: [uptime],
  });
});

test('labels nothing for a dyno with a host folder', async () => {
  expect((await withSelinuxLabels(engineWith('name=selinux'), options, true)).HostConfig).toEqual({
    Mounts,
    SecurityOpt: ['label=disable'],
  });
});
