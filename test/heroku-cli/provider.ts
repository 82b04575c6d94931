import { afterAll } from 'vitest';
import { Acme } from '../data/addons/acme.ts';
import { WAIT_MS, type Cluster } from '../cluster/cluster.ts';
import { destroyApps } from '../cluster/shared-cluster.ts';
import { eventually } from '../helpers/eventually.ts';

/** A provider for the file to start and register. It leaves the shared cluster, with its add-ons, after the last test. */
export function useProvider(cluster: Cluster): Acme {
  const acme = new Acme();
  // These hooks run in reverse order.
  afterAll(() => acme[Symbol.asyncDispose]());
  afterAll(async () => {
    await destroyApps(cluster);
    const path = `/kith/providers/${acme.manifest.id}`;
    await eventually(() => cluster.peer('ash').call(path, { method: 'DELETE' }), { withinMs: WAIT_MS });
  });
  return acme;
}
