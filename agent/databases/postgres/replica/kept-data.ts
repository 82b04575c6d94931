import { mkdir, readdir, rename } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import type { Logger } from 'pino';
import type { ReplicaDriver } from '../../../../src/interfaces/replicas.ts';
import type { Observation, Order } from '../../../../src/roles/replica-types.ts';

/** The name that `keep_data` in `services/postgresql/replication/rebuild` gives the folder. */
const KEPT = /^postgresql-kept-(\d{8}T\d{6})$/;

/**
 * A follower sets its data aside if the primary has lost changes, but can do so only inside its volume, which Kith may
 * discard. This moves such data to `volumes/.kept`, where `doctor` finds it.
 * @param folder this host's copy of the volume
 */
export function savingKeptData(driver: ReplicaDriver, folder: string, log: Logger): ReplicaDriver {
  let wasStreaming = false;
  let hasWarned = false;
  const warn = (err: unknown): void => {
    if (!hasWarned) log.warn({ err, folder }, 'cannot move kept database data');
    hasWarned = true;
  };
  return {
    async step(order: Order | null): Promise<Observation> {
      const seen = await driver.step(order);
      if (order?.tag === 'follow' && !wasStreaming) await moveKeptData(folder).catch(warn);
      wasStreaming = seen.tag === 'following' && seen.isStreaming;
      return seen;
    },
    [Symbol.asyncDispose]: async (): Promise<void> => await driver[Symbol.asyncDispose](),
  };
}

async function moveKeptData(folder: string): Promise<void> {
  for (const entry of await readdir(folder, { withFileTypes: true })) {
    const time = KEPT.exec(entry.name)?.[1];
    if (time === undefined || !entry.isDirectory()) continue;
    const kept = join(dirname(folder), '.kept', `${time}-${basename(folder)}`);
    await mkdir(kept, { recursive: true, mode: 0o700 });
    await rename(join(folder, entry.name), join(kept, 'postgresql'));
  }
}
