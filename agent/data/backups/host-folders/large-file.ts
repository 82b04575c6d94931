/* A film may be larger than the room on the data disk, so its content is streamed to the folder's helper. */
import { randomUUID } from 'node:crypto';
import { Writable } from 'node:stream';
import { callbackify } from 'node:util';
import { rawOf } from '../../../../src/api/files/raw-path.ts';
import type { FileCalls } from '../folder-helper/file-calls.ts';
import type { BackupParts } from '../parts.ts';
import { rawArgument } from '../restic/patterns.ts';
import { locateSnapshot, type StoredSnapshot, withRestic } from '../restic/restic.ts';
import type { AddOrder, AddResult } from './add-files.ts';

/** @param path raw */
export async function addLargeFile(
  parts: BackupParts,
  backup: StoredSnapshot,
  path: string,
  calls: FileCalls,
  order: AddOrder,
  onBytes: (bytes: number) => void,
): Promise<AddResult> {
  const { repository, id, folder } = locateSnapshot(backup);
  const [feed, over] = [randomUUID(), new AbortController()];
  const adding = calls.applySteps({ ...order, feed }).finally(() => over.abort());
  let sentBytes = 0;
  const send = (chunk: Buffer): Promise<void> => {
    sentBytes += chunk.length;
    onBytes(sentBytes);
    return calls.feedFile(feed, chunk);
  };
  const output = new Writable({ write: (chunk: Buffer, _encoding, done) => callbackify(send)(chunk, done) });
  output.on('error', () => undefined);
  const sending = withRestic(
    parts,
    repository,
    AbortSignal.any([parts.closing, over.signal]),
    async (restic) => {
      const file = rawArgument(`/${rawOf(folder)}/${path}`);
      await restic.run(['dump', '--quiet', '--no-lock', id, file], { output });
      await new Promise((resolve) => output.end(resolve));
    },
  ).then(
    () => calls.feedFile(feed, output.errored === null ? 'end' : 'abort'),
    async (error: unknown) => {
      // The helper has failed, or has skipped the file.
      if (over.signal.aborted) return;
      await calls.feedFile(feed, 'abort');
      throw error;
    },
  );
  await Promise.allSettled([sending, adding]);
  await sending;
  return await adding;
}
