import { join } from 'node:path';

/** Runs a cluster's own `kith`, and throws if it fails. @returns stdout */
export type Kith = (args: readonly string[]) => Promise<string>;

export const WRITER_SOURCE = join(import.meta.dirname, '../../fixtures/writer');

/** Where a furnished cluster keeps data. */
export const STORES = [
  { app: 'shop', store: 'postgresql' },
  { app: 'shop', store: 'redis' },
  { app: 'notes', store: 'redis' },
  { app: 'notes', store: 'volume' },
] as const;

/** Creates `STORES`, with commands that every version of Kith has. */
export async function addStores(kith: Kith): Promise<void> {
  for (const provider of ['kith-postgresql', 'kith-redis']) await kith(['providers:run', provider]);
  for (const app of ['shop', 'notes'])
    await kith(['apps:create', app, '--no-remote', '--buildpack', 'procfile']);
  for (const { app, store } of STORES)
    if (store !== 'volume') await kith(['addons:create', `kith-${store}`, '--wait', '-a', app]);
  await kith(['volumes:create', 'data', '-a', 'notes']);
  await kith(['volumes:mount', 'data', 'web:/app/data', '-a', 'notes']);
}

/** @param source where that `kith` finds `WRITER_SOURCE` */
export async function furnish(kith: Kith, source = WRITER_SOURCE): Promise<void> {
  await addStores(kith);
  for (const app of ['shop', 'notes']) await kith(['builds:create', '--source', source, '-a', app]);
  for (const app of ['shop', 'notes']) await kith(['ps:wait', '-a', app]);
}

/** Adds what needs a second host. */
export async function addCopyAndSchedules(kith: Kith, host: string): Promise<void> {
  await kith(['volumes:replicate', 'data', '-a', 'notes']);
  await kith(['backups:schedule', 'database', '--peer', host, '-a', 'shop']);
  await kith(['schedule:add', '0 3 * * *', 'true', '-a', 'shop']);
}
