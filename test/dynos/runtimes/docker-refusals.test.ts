/* What Kith asks of the Engine. `test/docker/isolation.test.ts` shows that a real Engine enforces it. */
import { statSync } from 'node:fs';
import { dirname } from 'node:path';
import type { ContainerCreateOptions } from 'dockerode';
import { expect, test, vi } from 'vitest';
import { LaunchFiles } from '../../../agent/dynos/runtimes/docker/launch-files.ts';
import { ensureNetwork } from '../../../agent/dynos/runtimes/docker/networks/network.ts';
import { runInIsolatedContainer } from '../../../agent/dynos/runtimes/docker/run-isolated.ts';
import { WatchedDisk } from '../../helpers/watched-disk.ts';

/** Root would use this host's /run and firewall. */
const asOrdinaryUser = () => vi.spyOn(process as { getuid(): number }, 'getuid').mockReturnValue(1000);

test("the dynos' network forbids traffic between them", async () => {
  using _ = asOrdinaryUser();
  const createNetwork = vi.fn((_request: object) => Promise.reject(new Error('Recorded')));
  const engine = {
    createNetwork,
    info: async () => ({}),
    listNetworks: async () => [],
  };
  await expect(ensureNetwork(engine as never, 'kith')).rejects.toThrow('Recorded');
  expect(createNetwork.mock.lastCall).toMatchObject([
    { Options: { 'com.docker.network.bridge.enable_icc': 'false' } },
  ]);
});

test("dynos do not join someone else's network of the same name", async () => {
  const engine = {
    listNetworks: async () => [{ Name: 'kith' }],
    getNetwork: () => ({ inspect: async () => ({ IPAM: { Config: [{ Gateway: '192.0.2.1' }] } }) }),
  };
  await expect(ensureNetwork(engine as never, 'kith')).rejects.toThrow('not created by Kith');
});

test("other users of the host cannot read a dyno's config vars", async () => {
  using _ = asOrdinaryUser();
  const files = await LaunchFiles.open(new WatchedDisk().dir, 'self');
  expect(statSync(dirname(await files.write('web', 'secret'))).mode & 0o077).toBe(0);
});

test('a test restore has no network and no privileges', async () => {
  const spec = {
    slug: null,
    folder: new WatchedDisk({ 'data/': '' }).at('data'),
    script: '',
    args: [],
    memoryMiB: 64,
  };
  const createContainer = vi.fn((_request: ContainerCreateOptions) => Promise.reject(new Error('Recorded')));
  const helper = { engine: { info: async () => ({}), createContainer } };
  await expect(runInIsolatedContainer(helper as never, spec, new AbortController().signal)).rejects.toThrow(
    'Recorded',
  );
  expect(createContainer.mock.lastCall?.[0]).toMatchObject({
    User: expect.stringMatching(/^[1-9]/),
    HostConfig: {
      NetworkMode: 'none',
      ReadonlyRootfs: true,
      CapDrop: ['ALL'],
      SecurityOpt: ['no-new-privileges'],
    },
  });
});
