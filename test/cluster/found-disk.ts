import { join } from 'node:path';
import { pino } from 'pino';
import { DataKeys } from '../../agent/hosts/keys/data-keys.ts';
import { openStore } from '../../agent/hosts/store/store.ts';
import { decodeOp } from '../../src/ledger/codec.ts';
import { applyOps, emptyFold } from '../../src/ledger/fold.ts';
import type { View } from '../../src/ledger/view.ts';

export type FoundDisk = { readonly view: View; readonly keys: DataKeys };

/** Reads the ledger and the data keys from a copy of a host's data directory. */
export async function readDisk(dir: string): Promise<FoundDisk> {
  await using store = await openStore(join(dir, 'store'), pino({ level: 'silent' }));
  const stored = store.all((key, reason) => {
    throw new Error(`${key}: ${reason}`);
  });
  const { view } = applyOps(emptyFold(), await Array.fromAsync(stored, (bytes) => decodeOp(bytes)));
  return { view, keys: new DataKeys(dir) };
}
