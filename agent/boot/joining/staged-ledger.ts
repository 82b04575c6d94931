import { existsSync } from 'node:fs';
import { mkdir, rm } from 'node:fs/promises';
import { basename, join } from 'node:path';
import type { Logger } from 'pino';
import { replaceFolder } from '../../../outside/replace.ts';
import type { StagedLedger } from '../../data/backups/parts.ts';
import { Snapshots } from '../../hosts/snapshots/snapshots.ts';
import { openStore } from '../../hosts/store/store.ts';
import type { DataDir } from '../data-dir.ts';
import { randomId } from '../past.ts';
import { clearLeftovers } from '../../lib/files/set-aside.ts';

const FOLDER = 'restore';

type Parts = { readonly dir: DataDir; readonly closing: AbortSignal; readonly log: Logger };

/** Opens an empty store and snapshot beside those of the running agent. */
export async function stageLedger({ dir, closing, log }: Parts): Promise<StagedLedger> {
  const name = randomId(8);
  const folder = join(dir.path, FOLDER, name);
  await mkdir(folder, { recursive: true, mode: 0o700 });
  const opened = new AsyncDisposableStack();
  const store = opened.use(await openStore(join(folder, basename(dir.store)), log));
  const snapshots = opened.use(
    new Snapshots({
      dir: join(folder, basename(dir.snapshots)),
      store,
      shunned: new Map(),
      guard: (ops, apply) => Promise.resolve(apply(ops)),
      stopping: closing,
      log,
    }),
  );
  return {
    name,
    append: (ops) => store.append(ops),
    load: () => snapshots.load(),
    close: () => opened.disposeAsync(),
    async discard() {
      await opened.disposeAsync();
      await rm(folder, { recursive: true, force: true });
    },
  };
}

/** Replaces the agent's store and snapshots with staged ones. Can be repeated after a crash at any point. */
export async function useStagedLedger(dir: DataDir, name: string): Promise<void> {
  for (const target of [dir.snapshots, dir.store]) {
    const staged = join(dir.path, FOLDER, name, basename(target));
    if (existsSync(staged)) await replaceFolder(target, staged);
  }
}

/** Removes what an interrupted restore left behind. */
export function removeStagedLedgers(dir: DataDir): Promise<void> {
  return clearLeftovers(dir.path, join(dir.path, FOLDER));
}
