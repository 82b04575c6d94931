import { mkdir, readdir } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import type { Logger } from 'pino';
import { moveDurably, syncFolder } from '../../../outside/replace.ts';
import type { ReplicaDriver } from '../../../src/interfaces/replicas.ts';
import type { Observation, Order } from '../../../src/data/roles/replica-types.ts';

/** The name that the servers' scripts give a folder once it is complete. */
const KEPT = /^(postgresql|redis)-kept-(\d{8}T\d{6})$/;

/**
 * A server sets its data aside before a repair, or if the primary has lost changes. It can do so only inside its volume,
 * which Kith may discard. This moves such data to `volumes/.kept`, where `doctor` finds it.
 * @param folder this host's copy of the volume
 */
export function savingKeptData(driver: ReplicaDriver, folder: string, log: Logger): ReplicaDriver {
  let mayHaveKept = true;
  let lastOrder: Order | null = null;
  let hasWarned = false;
  const warn = (err: unknown): void => {
    mayHaveKept = true;
    if (!hasWarned) log.warn({ err, folder }, 'cannot move kept database data');
    hasWarned = true;
  };
  return {
    async step(order: Order | null): Promise<Observation> {
      const seen = await driver.step(order);
      const looks = mayHaveKept || (order?.tag === 'follow' && order !== lastOrder);
      lastOrder = order;
      mayHaveKept = seen.tag === 'following' ? !seen.isStreaming : seen.tag !== 'leading';
      if (looks) await moveKeptData(folder).catch(warn);
      return seen;
    },
    checkFiles: async (withinMs: number): Promise<boolean> => (await driver.checkFiles?.(withinMs)) ?? false,
    [Symbol.asyncDispose]: async (): Promise<void> => await driver[Symbol.asyncDispose](),
  };
}

async function moveKeptData(folder: string): Promise<void> {
  for (const entry of await readdir(folder, { withFileTypes: true })) {
    const [, engine, time] = KEPT.exec(entry.name) ?? [];
    if (engine === undefined || !entry.isDirectory()) continue;
    const kept = join(dirname(folder), '.kept', `${time}-${basename(folder)}`);
    await mkdir(kept, { recursive: true, mode: 0o700 });
    for (const parent of [dirname(kept), dirname(folder)]) await syncFolder(parent);
    await moveDurably(join(folder, entry.name), join(kept, engine));
  }
}
