import { expect, test } from 'vitest';
import type { LiveApp } from '../../../cli/lib/deploys/compose/apply/live-app.ts';
import { newMarker, type VolumeRecord } from '../../../cli/lib/deploys/compose/apply/marker.ts';
import { planStorage } from '../../../cli/lib/deploys/compose/apply/storage.ts';
import type { Mount } from '../../../cli/lib/deploys/compose/apply/volume-homes.ts';
import type { FormationResource } from '../../../src/api/dynos/formation.ts';
import type { VolumeResource } from '../../../src/api/data/volume.ts';
import { plan } from './plan.ts';

type Services = Readonly<Record<string, readonly string[] | object>>;
type Kept = { readonly name: string; readonly key?: string; readonly at?: string; readonly peer?: string };

function live(service: string, kept: readonly Kept[], quantity = 1): LiveApp {
  const app = `myshop-${service}`;
  const record = (key: string): VolumeRecord => ({ key, inner: [], isWritten: true, digest: null });
  const sources = Object.fromEntries(kept.flatMap(({ name, key }) => (key ? [[name, record(key)]] : [])));
  const volumes = kept.map(({ name }) => name);
  return {
    app,
    config: {},
    image: null,
    marker: newMarker({ project: 'myshop', service, type: 'worker', sources, volumes }),
    formation: [{ quantity } as FormationResource],
    shares: [],
    volumes: kept.map(({ name, at, peer = 'ash' }) => {
      const mount = at === undefined ? null : { type: 'worker', path: at };
      return {
        id: app + name,
        name,
        app: { name: app },
        peer: { id: peer, name: peer },
        mount,
      } as VolumeResource;
    }),
  };
}

/** Each service's mounts as `OWNER/VOLUME:PATH`, with a `+` for shares, and then its host. */
async function storage(services: Services, apps: readonly LiveApp[] = [], isSplit = false): Promise<unknown> {
  const entries = Object.entries(services).map(([name, keys]) => [
    name,
    { image: 'x', ...(Array.isArray(keys) ? { volumes: keys } : keys) },
  ]);
  const planned = await plan(
    JSON.stringify({ services: Object.fromEntries(entries), volumes: { v: {}, w: {} } }),
  );
  const text = ({ home, path, isReadOnly }: Mount): string =>
    `${home.service}/${home.name.replace(/-[0-9a-f]{6}$/, '-2')}:${path}${isReadOnly ? ':ro' : ''}`;
  return Object.fromEntries(
    planStorage(planned, apps, isSplit).map(({ service, mounts, shares, stored, pinned }) => [
      service.service,
      [...mounts.map(text), ...shares.map((share) => `+${text(share)}`), stored ?? pinned ?? []]
        .flat()
        .join(' '),
    ]),
  );
}

test('gives a volume to the first service that writes to it, and shares it with the others', async () => {
  expect(await storage({ a: ['v:/a:ro'], b: ['v:/b', 'v:/c'], c: { volumes_from: ['b:ro'] } })).toEqual({
    a: '+b/v:/a:ro',
    b: 'b/v:/b +b/v:/c',
    c: '+b/v:/b:ro +b/v:/c:ro',
  });
});

test('gives each service its own volume on request', async () => {
  expect(await storage({ a: ['v:/a'], b: ['v:/b'] }, [], true)).toEqual({ a: 'a/v:/a', b: 'b/v:/b' });
});

test('mounts an inner folder inside the outer one, unless the service has something else there', async () => {
  expect(await storage({ a: ['./m:/m'], b: ['./m/x/tv:/tv'], c: ['./m:/m', '/m/x'] })).toEqual({
    a: 'a/dir-m:/m +b/dir-m-x-tv:/m/x/tv',
    b: 'b/dir-m-x-tv:/tv',
    c: 'c/at-m-x:/m/x +a/dir-m:/m',
  });
});

test('never hides the files of an existing volume behind a new inner one', async () => {
  const apps = [live('a', [{ name: 'dir-m', key: './m', at: '/m' }])];
  expect(await storage({ a: ['./m:/m'], b: ['./m/tv:/tv'] }, apps)).toEqual({
    a: 'a/dir-m:/m ash',
    b: 'b/dir-m-tv:/tv',
  });
});

test('keeps folders with similar names apart', async () => {
  const apps = [live('a', [{ name: 'dir-d', key: './d', at: '/d' }])];
  expect(await storage({ a: ['~/d:/e', './d:/d'], b: ['/d:/d'] }, apps)).toEqual({
    a: 'a/dir-d-2:/e a/dir-d:/d ash',
    b: 'b/dir-d:/d',
  });
});

test('finds the volumes of an interrupted run and of a moved folder, and puts new ones beside them', async () => {
  const apps = [
    live('b', [
      { name: 'v', peer: 'birch' },
      { name: 'dir-old', key: './old', at: '/d', peer: 'birch' },
    ]),
  ];
  expect(
    await storage({ a: ['v:/v', 'w:/w', './new:/n'], b: ['v:/v', './new:/d'], c: ['w:/w'] }, apps),
  ).toEqual({
    a: 'a/w:/w +b/v:/v +b/dir-old:/n birch',
    b: 'b/v:/v b/dir-old:/d birch',
    c: '+a/w:/w birch',
  });
});

test('a renamed service gets its data once the old app has stopped', async () => {
  const kept = [{ name: 'v', key: 'v', at: '/v' }];
  await expect(storage({ pg: ['v:/v'] }, [live('db', kept)])).rejects.toThrow('still runs with v');
  expect(await storage({ pg: ['v:/v'] }, [live('db', kept, 0)])).toEqual({ pg: '+db/v:/v ash' });
});

test.each<[string, Services, readonly LiveApp[]]>([
  [
    'each have a volume for v',
    { a: ['v:/v'], b: ['v:/v'] },
    [live('a', [{ name: 'v', key: 'v' }]), live('b', [{ name: 'v', key: 'v' }])],
  ],
  [
    'must be on one host',
    { a: ['v:/v'], b: ['v:/v', 'w:/w'] },
    [live('a', [{ name: 'v', key: 'v' }]), live('b', [{ name: 'w', key: 'w', peer: 'birch' }])],
  ],
  [
    'cannot run on ash and birch',
    {
      a: { volumes: ['v:/v'], 'x-kith': { peer: 'ash' } },
      b: { volumes: ['v:/v'], 'x-kith': { peer: 'birch' } },
    },
    [],
  ],
])('reports that services %s', async (message, services, apps) => {
  await expect(storage(services, apps)).rejects.toThrow(message);
});
