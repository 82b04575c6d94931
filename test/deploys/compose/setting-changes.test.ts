import { expect, test } from 'vitest';
import type { Comparison } from '../../../cli/lib/deploys/compose/apply/change.ts';
import { newMarker, type Marker } from '../../../cli/lib/deploys/compose/apply/marker.ts';
import { configChanges } from '../../../cli/lib/deploys/compose/apply/setting-changes.ts';
import { plan } from './plan.ts';

test('changes no config only to record the address of an older installation', async () => {
  const url = 'http://blog.home.lan';
  const catalogue = { entry: 'ghost', url: null, mirror: null };
  const planned = await plan(`services: { app: { image: box, environment: { URL: "${url}" } } }`);
  const config: Record<string, unknown> = {};
  const patch = (_: string, { URL, KITH_COMPOSE }: typeof config) =>
    Object.assign(config, { URL, KITH_COMPOSE });
  const changesFor = (marker: Marker) => {
    const comparison = {
      context: { api: { patch } },
      plan: planned,
      service: planned.services[0],
      storage: { mounts: [], shares: [] },
      options: { catalogue, urls: { app: url } },
      marker,
      config,
    };
    return configChanges(comparison as unknown as Comparison, { depth: 0, sources: marker.sources });
  };
  await changesFor(newMarker({ project: 'blog', service: 'app', type: 'worker', catalogue }))[0]?.apply();
  const { urls, ...older } = JSON.parse(String(config['KITH_COMPOSE'])) as Marker;
  expect(urls).toEqual({ app: url });
  expect(changesFor(older)).toEqual([]);
  expect(changesFor({ ...older, urls: { app: 'http://blog.local' } })).toHaveLength(1);
});

test('lists the tmpfs paths of a running service only with another change', async () => {
  const first = newMarker({ project: 'blog', service: 'app', type: 'worker' });
  const config: Record<string, string> = { KITH_COMPOSE: JSON.stringify(first) };
  const patch = (_: string, vars: object) =>
    Object.assign(config, Object.fromEntries(Object.entries(vars).filter(([, value]) => value !== null)));
  const up = async (fields: string) => {
    const planned = await plan(`services: { app: { image: box, ${fields} } }`);
    const marker = JSON.parse(config['KITH_COMPOSE']!) as Marker;
    const comparison = {
      context: { api: { patch } },
      plan: planned,
      service: planned.services[0],
      storage: { mounts: [], shares: [] },
      options: {},
      marker,
      config,
    };
    const changes = configChanges(comparison as unknown as Comparison, { depth: 0, sources: marker.sources });
    for (const change of changes) await change.apply();
    return changes.length;
  };
  await up('tmpfs: /new');
  expect(config).toMatchObject({ KITH_DISPOSABLE: '/new' });
  await up('environment: [A=1]');
  expect(await up('environment: [A=1], tmpfs: /data')).toBe(0);
  expect(await up('environment: [A=2], tmpfs: /data')).toBe(1);
  expect(config).toMatchObject({ KITH_DISPOSABLE: '/data' });
  expect(await up('environment: [A=2], tmpfs: /data')).toBe(0);
});
