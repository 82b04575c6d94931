/* Files beside LevelDB's that say what happened to the store. They outlast a crash during its repair. */
import { join } from 'node:path';
import { makeFolderDurably, moveDurably, replaceFile } from '../../../outside/replace.ts';
import type { Problem } from '../../../src/monitoring/problems/problem-types.ts';
import { problem } from '../../../src/monitoring/problems/problem.ts';
import { exists } from '../../lib/files/disk.ts';

/** While this file exists, the ledger may lack ops that this host has acted on. */
export function lossNote(dir: string): string {
  return join(dir, 'INCOMPLETE');
}

/** Holds damaged files as they were found. LevelDB's repair uses it too. */
function lostFolder(dir: string): string {
  return join(dir, 'lost');
}

export async function noteLoss(dir: string, reason: string): Promise<void> {
  await replaceFile(lossNote(dir), `${reason}\n`);
}

export async function noteRefilled(dir: string): Promise<void> {
  if (await exists(lossNote(dir))) await moveDurably(lossNote(dir), await inLost(dir, 'INCOMPLETE'));
}

/** A member that was away during the refill may have the op that names a volume's present folder. */
export async function notePartial(dir: string): Promise<void> {
  await replaceFile(join(dir, 'PARTIAL'), '');
}

/** Call before deleting data that the ledger does not name. */
export async function mustBeComplete(dir: string): Promise<void> {
  const note = join(dir, 'PARTIAL');
  if (await exists(lossNote(dir)))
    throw new Error("Nothing is deleted while this host's ledger lacks changes. See `kith doctor`");
  if (await exists(note))
    throw new Error(
      `Nothing is deleted, because a host was away when this host's ledger was repaired. Once all hosts are back or removed, delete "${note}"`,
    );
}

export async function inLost(dir: string, name: string): Promise<string> {
  await makeFolderDurably(lostFolder(dir));
  return join(lostFolder(dir), name);
}

export async function storeProblems(dir: string, host: string): Promise<readonly Problem[]> {
  if (await exists(lossNote(dir))) return [problem('store_damaged', { host })];
  const path = lostFolder(dir);
  return (await exists(path)) ? [problem('store_repaired', { host, path })] : [];
}
