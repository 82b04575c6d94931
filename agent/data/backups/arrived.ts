import { PlatformError } from '../../../src/errors.ts';
import type { BackupParts } from './parts.ts';

const ARRIVAL_MS = 10_000;

/** Waits for the record of a backup, a volume or a folder, because a request can reach this host before the op does. */
export async function arrived<T>(
  { localPeer, closing, name }: BackupParts,
  find: () => T | undefined,
): Promise<T> {
  await localPeer.when(() => find() !== undefined, { withinMs: ARRIVAL_MS, signal: closing });
  const found = find();
  if (found !== undefined) return found;
  throw new PlatformError('unavailable', `The record of that data has not reached "${name}" yet`, {
    hint: 'Try again in a moment',
  });
}
