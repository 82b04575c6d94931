import { join } from 'node:path';
import { tryConnect } from '../../../lib/processes/try-connect.ts';
import type { DynoRecord } from '../keeper/protocol.ts';
import { KeeperClient } from './keeper-client.ts';

/** Counts the dynos that a previous agent left running in this data directory's keeper. 0 without a keeper. */
export async function countLeftRunning(dir: string): Promise<number> {
  const socket = await tryConnect(join(dir, 'keeper', 'keeper.sock'));
  if (socket === null) return 0;
  let hasEnded = false;
  const client = new KeeperClient(
    socket,
    () => {},
    () => (hasEnded = true),
  );
  try {
    const records = (await client.request({ tag: 'list' })) as readonly DynoRecord[];
    return records.filter(({ exited }) => exited === null).length;
  } catch (error) {
    // The keeper was shutting down, so its dynos have already exited.
    if (hasEnded) return 0;
    throw error;
  } finally {
    client.close();
  }
}
