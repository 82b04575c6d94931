import { execFileSync } from 'node:child_process';
import { chmod, chown, mkdir, symlink } from 'node:fs/promises';
import { uptime } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { LeaseFiles } from '../../agent/peer/lease-files.ts';
import type { DynoId } from '../../src/ids.ts';
import type { Runtime } from '../../src/interfaces/runtime.ts';
import type { SlugFiles } from '../../src/interfaces/slug-files.ts';
import { tempDir } from '../helpers/temp-dir.ts';
import { dynoSpec } from '../dynos/runtimes/dyno-spec.ts';
import { Recorder } from '../dynos/runtimes/recorder.ts';
import { makeSlug } from '../dynos/runtimes/slug.ts';
import type { RuntimeMaker } from './runtime.ts';
import { killDynos } from '../../agent/network/router/stops/kill-dynos.ts';

const DIALOUT = 20;

export function leaseAndDevicesContract(name: string, makeRuntime: RuntimeMaker): void {
  describe(`leases and devices: ${name}`, () => {
    const owned = new AsyncDisposableStack();
    let runtime: Runtime;
    let events: Recorder;
    let slug: SlugFiles;
    let leases: LeaseFiles;

    beforeAll(async () => {
      const { path } = owned.use(await tempDir());
      slug = await makeSlug(path, { empty: '' });
      leases = new LeaseFiles(join(path, 'leases'));
      runtime = owned.adopt(await makeRuntime(path), (made) => made.shutdown());
      events = new Recorder(runtime);
    });
    afterAll(() => owned.disposeAsync());

    async function startLeased(onTerm: string): Promise<DynoId> {
      const spec = dynoSpec(slug, `trap '${onTerm}' TERM; echo ready; while :; do sleep 0.1; done`);
      leases.extend(spec.dyno, (uptime() + 600) * 1_000);
      await runtime.start({ ...spec, leaseFile: leases.path(spec.dyno) });
      await events.line(spec.dyno, 'ready');
      return spec.dyno;
    }

    test('kills a dyno when its lease ends, even after it ignored SIGTERM', async () => {
      const dyno = await startLeased('echo no');
      await runtime.signal(dyno, 'SIGTERM');
      await events.line(dyno, 'no');
      leases.extend(dyno, uptime() * 1_000);
      expect((await events.exited(dyno)).status).toBe(137);
    });

    test('a stop order kills a dyno that has no guard, and spares the others', async () => {
      const spared = await startLeased('exit 7');
      const spec = dynoSpec(slug, 'setsid sleep 600 & echo ready; exec sleep 600');
      await runtime.start(spec);
      await events.line(spec.dyno, 'ready');
      const doomed = {
        residents: new Map([[spec.dyno, { folders: [] }]]),
        areContainers: runtime.kind === 'docker',
      };
      expect(await killDynos('/no-such-folder', doomed)).toBe(true);
      expect((await events.exited(spec.dyno)).status).toBe(137);
      await runtime.signal(spared, 'SIGTERM');
      expect((await events.exited(spared)).status).toBe(7);
    });

    test('a dyno with a lease shuts down gracefully', async () => {
      const dyno = await startLeased('exit 7');
      await runtime.signal(dyno, 'SIGTERM');
      expect((await events.exited(dyno)).status).toBe(7);
    });

    // Only root can create a device.
    test(
      'a dyno opens a device of another group through nested folders of links',
      { tags: ['root'] },
      async () => {
        // A container's /tmp allows no devices.
        await using dir = await tempDir('kith-', runtime.kind === 'docker' ? '/var/tmp' : '/tmp');
        const [node, links] = [join(dir.path, 'zero'), join(dir.path, 'by-id')];
        execFileSync('mknod', ['-m', '660', node, 'c', '1', '5']);
        await Promise.all([chmod(dir.path, 0o755), mkdir(join(links, '001'), { recursive: true })]);
        await symlink(node, join(links, '001', 'stick'));
        const reader = () => dynoSpec(slug, `head -c 3 <>${links}/001/stick | wc -c`, { devices: [links] });
        await expect(runtime.start(reader())).rejects.toThrow('udev rule');
        await chown(node, 0, DIALOUT);
        const spec = reader();
        await runtime.start(spec);
        await events.exited(spec.dyno);
        expect(events.lines(spec.dyno)).toEqual(['3']);
      },
    );

    test('names a device that is missing', async () => {
      const spec = dynoSpec(slug, 'true', { devices: ['/dev/no-such-stick'] });
      await expect(runtime.start(spec)).rejects.toThrow('no device "/dev/no-such-stick"');
    });
  });
}
