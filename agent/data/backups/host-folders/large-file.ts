/* A film may be larger than the room on the data disk. Only an empty model of it is staged, and its content is streamed. */
import { randomUUID } from 'node:crypto';
import { chmod, chown, mkdir, utimes, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { Writable } from 'node:stream';
import { callbackify } from 'node:util';
import type { AddedFiles } from '../../../../src/data/backups/folder-batches.ts';
import type { FolderBackup } from '../../../../src/ledger/backups/folder-backups.ts';
import { mayChangeOwners } from '../../../lib/processes/capabilities.ts';
import type { FileCalls } from '../folder-helper/file-calls.ts';
import type { BackupParts } from '../parts.ts';
import { locateSnapshot, type SnapshotNode, withRestic } from '../restic/restic.ts';
import type { AddOrder } from './add-files.ts';

/** restic lists modes as Go has them. https://pkg.go.dev/io/fs#FileMode */
const GO_MODES = { setgid: 2 ** 22, sticky: 2 ** 20 } as const;

export async function addLargeFile(
  parts: BackupParts,
  backup: FolderBackup,
  path: string,
  calls: FileCalls,
  order: AddOrder,
  onBytes: (bytes: number) => void,
): Promise<AddedFiles> {
  const { repository, id, folder } = locateSnapshot(backup);
  await stageModel(parts, backup, path, order.staged);
  const [feed, over] = [randomUUID(), new AbortController()];
  const adding = calls.addFiles({ ...order, feed }).finally(() => over.abort());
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
      await restic.run(['dump', '--quiet', '--no-lock', id, join('/', folder, path)], { output });
      await new Promise((resolve) => output.end(resolve));
    },
  ).then(
    () => calls.feedFile(feed, output.errored === null ? 'end' : 'abort'),
    async (error: unknown) => {
      // The helper has failed, or has found the name taken.
      if (over.signal.aborted) return;
      await calls.feedFile(feed, 'abort');
      throw error;
    },
  );
  await Promise.allSettled([sending, adding]);
  await sending;
  return await adding;
}

/** The folders on the way to the file, and the file without its content. */
async function stageModel(
  parts: BackupParts,
  backup: FolderBackup,
  path: string,
  staged: string,
): Promise<void> {
  const { repository, id, folder } = locateSnapshot(backup);
  const top = join('/', folder);
  const steps = path.split('/').map((_, at, names) => join(top, ...names.slice(0, at + 1)));
  const nodes: SnapshotNode[] = [];
  await withRestic(parts, repository, parts.closing, (restic) =>
    restic.list(['--no-lock', id, ...steps], (node) => void (steps.includes(node.path) && nodes.push(node))),
  );
  await mkdir(dirname(join(staged, path)), { recursive: true });
  await writeFile(join(staged, path), '');
  for (const { path: saved, type, uid, gid, mode, mtime } of nodes.toReversed()) {
    const place = join(staged, saved.slice(top.length));
    const special = (mode & GO_MODES.setgid ? 0o2000 : 0) | (mode & GO_MODES.sticky ? 0o1000 : 0);
    await utimes(place, new Date(mtime), new Date(mtime));
    if (mayChangeOwners()) await chown(place, uid, gid);
    await chmod(place, (mode & 0o777) | (type === 'dir' ? special : 0));
  }
}
