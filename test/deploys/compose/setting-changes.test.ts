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
