import { randomUUID } from 'node:crypto';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { addressHere } from '../../../agent/data/databases/address-here.ts';
import { Postgresql } from '../../../agent/data/databases/postgres/postgresql.ts';
import type { AddonId } from '../../../src/ids.ts';
import type { Load } from '../../../src/interfaces/addon-provider.ts';
import { query } from './postgres-process.ts';

/** Never aborts: the test timeouts are enough. */
const { signal } = new AbortController();

const ORDER = "SELECT string_agg(n, ',' ORDER BY n) AS names FROM unnest('{Zoe,Åsa,de Luca,Dean}'::text[]) n";
export const ENGLISH = 'Åsa,Dean,de Luca,Zoe';
export const SWEDISH = 'Dean,de Luca,Zoe,Åsa';
export const BY_BYTES = 'Dean,Zoe,de Luca,Åsa';

/** Provisions an add-on with the administrator's URL. */
export async function postgresAddon(server: string) {
  const provider = new Postgresql(
    () => ({ server }),
    () => 'secret',
    addressHere('127.0.0.1'),
  );
  const uuid = randomUUID() as AddonId;
  const { config, message } = await provider.provision({ uuid, plan: 'mini' }, signal);
  const url = config.DATABASE_URL;
  return {
    uuid,
    url,
    message,
    order: async () => (await query(url, ORDER))[0]?.['names'],
    sql: (sql: string) => query(url, sql),
    asAdmin: (sql: string) => query(new URL(new URL(url).pathname, server).href, sql),
    dump: async () => buffer(await provider.dump(config, signal)),
    restore: (dump: Buffer, resets: boolean | null = false, beforeChange?: () => Promise<void>) =>
      provider.restore(config, Readable.from([dump]), signal, { resets, isOwnDump: false, beforeChange }),
    load: (dump: AsyncIterable<Uint8Array>, how: Partial<Load>) =>
      provider.restore(config, dump, signal, { resets: false, isOwnDump: false, ...how }),
    count: () => provider.count(config, signal),
    refill: (dump: Buffer) => provider.refill({ config }, Readable.from([dump]), signal),
    changePlan: async (plan: string) => (await provider.changePlan({ uuid, plan }, signal)).message,
    limit: async () => (await provider.connections(uuid, signal)).limit,
    inspect: () => provider.inspect(uuid, signal),
    connections: () => provider.connections(uuid, signal),
    outliers: (resets = false) => provider.outliers(uuid, resets, signal),
    destroy: () => provider.deprovision({ uuid }, signal),
  };
}
