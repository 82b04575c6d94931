import { randomUUID } from 'node:crypto';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { addressHere } from '../../agent/databases/address-here.ts';
import { Postgresql } from '../../agent/databases/postgres/postgresql.ts';
import type { AddonId } from '../../src/ids.ts';
import { query } from './postgres-process.ts';

/** Never aborts: the test timeouts are enough. */
const { signal } = new AbortController();

/** Provisions an add-on with the administrator's URL. */
export async function postgresAddon(server: string) {
  const provider = new Postgresql(
    () => ({ server }),
    () => 'secret',
    addressHere('127.0.0.1'),
  );
  const uuid = randomUUID() as AddonId;
  const { config } = await provider.provision({ uuid, plan: 'mini' }, signal);
  const url = config.DATABASE_URL;
  return {
    uuid,
    url,
    sql: (sql: string) => query(url, sql),
    asAdmin: (sql: string) => query(new URL(new URL(url).pathname, server).href, sql),
    dump: async () => buffer(await provider.dump(config, signal)),
    restore: (dump: Buffer, resets = false) =>
      provider.restore(config, Readable.from([dump]), signal, resets),
    refill: (dump: Buffer) => provider.refill({ config }, Readable.from([dump]), signal),
    destroy: () => provider.deprovision({ uuid }, signal),
  };
}
