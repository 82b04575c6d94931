import { Readable } from 'node:stream';
import type { ContainerCreateOptions } from 'dockerode';
import { expect, test } from 'vitest';
import type { Engine } from '../../../agent/lib/docker/engine.ts';
import type { NetworkHolders } from '../../../agent/dynos/runtimes/docker/networks/network-holders.ts';
import { DynoMaker } from '../../../agent/dynos/runtimes/docker/dyno-maker.ts';
import type { DockerParts } from '../../../agent/dynos/runtimes/docker/parts.ts';
import type { SlugImages } from '../../../agent/dynos/runtimes/docker/images/slug-images.ts';
import type { BlobId } from '../../../src/ids.ts';
import type { SlugFiles } from '../../../src/interfaces/slug-files.ts';
import { dynoSpec } from './dyno-spec.ts';
import type { Sidecars } from '../../../agent/dynos/runtimes/docker/networks/sidecars.ts';

/** The container that is created for a dyno, given this image configuration from the Engine. */
async function containerFor(Config: object | undefined, command = 'node server.js') {
  const asked: ContainerCreateOptions[] = [];
  const engine = {
    info: async () => ({}),
    getImage: () => ({ inspect: async () => ({ Id: 'sha256:1', Config }) }),
    createContainer: async (options: ContainerCreateOptions) => {
      asked.push(options);
      return { id: 'dyno', getArchive: async () => Readable.from([]) };
    },
  } as unknown as Engine;
  const maker = new DynoMaker({
    parts: {
      engine,
      peer: 'p',
      network: {},
      groups: { nameServersFor: () => undefined, enter: async () => ({ path: '/hosts', isReadOnly: true }) },
      hostAccess: { enter: async () => {} },
      isolation: { disk: { diskMiB: null } },
    } as unknown as DockerParts,
    images: { prepared: async () => 'image', withFolders: async () => 'image' } as unknown as SlugImages,
    networkHolders: { take: async () => ({ id: 'berth', hosts: [] }) } as unknown as NetworkHolders,
    sidecars: { lendingFor: async () => null } as unknown as Sidecars,
    emit: () => {},
  });
  const slug: SlugFiles = { id: 'slug' as BlobId, format: 'image', path: '/nowhere', layers: [] };
  await maker.make(dynoSpec(slug, command));
  return asked[0];
}

const userFor = async (Config: object | undefined) => (await containerFor(Config))?.User;

test('image dynos never run as root, even if the Engine omits the user', async () => {
  const ours = '61000:61000';
  expect(await userFor({ User: '' })).toBe(ours);
  expect(await userFor({ User: 'root' })).toBe(ours);
  expect(await userFor({ User: 'node' })).toBe('node');
  // Responses from Docker 28.2, and from 29 and later.
  expect(await userFor({ Cmd: ['node'] })).toBe(ours);
  expect(await userFor(undefined)).toBe(ours);
});

test.for(['[ -f x ] && run', '[ "$A" = b ] || run', '[ "$A" ] && run', '[[ -f x ]] && run'])(
  'runs %s in a shell',
  async (command) => {
    expect((await containerFor({}, command))?.Cmd).toEqual(['/bin/sh', '-c', command]);
  },
);

test.for(['["run"]', '[ "run" ]', '[ "run", "a ] b" ]'])('runs %s without a shell', async (command) => {
  expect((await containerFor({}, command))?.Cmd).toEqual(JSON.parse(command));
});
