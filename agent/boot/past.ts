import { randomBytes } from 'node:crypto';
import { base32 } from 'multiformats/bases/base32';
import type { ClusterId, Epoch, PeerId } from '../../src/ids.ts';
import { type AddressBook, readAddressRecords } from '../../src/peer/address-book.ts';
import type { TwinEnd } from '../../src/lib/reports/twins.ts';
import type { Store } from '../../src/interfaces/store.ts';
import type { Fences } from '../../src/dynos/leases/voter.ts';
import type { Naps } from '../../src/lib/reports/nap.ts';

/** The ports in use. They are stored so that a port configured as 0 stays the same after a restart. */
export type ListenPorts = {
  readonly mesh: number;
  readonly api: number;
  readonly http: number;
  /** Null if no separate HTTPS port is configured. */
  readonly https: number | null;
  readonly proxy: number;
};

/** State stored by this peer's earlier runs. */
export type Past = {
  /** Null until the peer has founded or joined a cluster. */
  readonly cluster: ClusterId | null;
  readonly epoch: Epoch;
  readonly incarnation: number;
  readonly addresses: AddressBook;
  readonly formats: Readonly<Record<string, number>>;
  readonly routerPorts: Readonly<Record<string, number>>;
  readonly near: readonly PeerId[] | undefined;
  readonly ports: Partial<ListenPorts>;
  /** The original agent, if this host runs on a copy of its data directory. */
  readonly copyOf: TwinEnd | null;
  readonly draining: boolean;
  readonly fences: Fences;
  readonly naps: Naps;
};

/** Reads the store's records and durably increments the incarnation. */
export async function readPast(store: Store): Promise<Past> {
  const incarnation = Number((await store.getRecord('incarnation')) ?? 0) + 1;
  const epoch = ((await store.getRecord('epoch')) ?? randomId(16)) as Epoch;
  await store.append([], { incarnation, epoch });
  return {
    cluster: ((await store.getRecord('cluster')) ?? null) as ClusterId | null,
    epoch,
    incarnation,
    addresses: readAddressRecords(await store.getRecord('addresses'), await store.getRecord('addressDates')),
    formats: ((await store.getRecord('formats')) ?? {}) as Past['formats'],
    routerPorts: ((await store.getRecord('router-ports')) ?? {}) as Past['routerPorts'],
    near: ((await store.getRecord('near')) ?? undefined) as Past['near'],
    ports: (await store.getRecord('ports')) ?? {},
    copyOf: ((await store.getRecord('copyOf')) ?? null) as TwinEnd | null,
    draining: (await store.getRecord('draining')) === true,
    fences: ((await store.getRecord('fences')) ?? {}) as Fences,
    naps: ((await store.getRecord('naps')) ?? {}) as Naps,
  };
}

/** `length` random base32 characters. */
export function randomId(length: number): string {
  return base32.baseEncode(randomBytes(length)).slice(0, length);
}
