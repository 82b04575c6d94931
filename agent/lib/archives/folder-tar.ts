import { execFile, spawn } from 'node:child_process';
import type { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { promisify } from 'node:util';
import { syncFileSystem } from '../../../outside/replace.ts';
import { RoomKeeper } from '../files/keep-room.ts';
import { mayChangeOwners } from '../processes/capabilities.ts';

const UNPACK = ['--extract', '--numeric-owner', '--preserve-permissions', '--xattrs', '--acls', '--file=-'];
export const TAR_ENV = { PATH: process.env['PATH'] ?? '/usr/bin:/bin', LC_ALL: 'C' };

/**
 * Unpacks a tar into an empty folder and syncs it to disk. Keeps the owners if this agent may.
 * @param stages a source and the transforms that turn it into a tar
 * @param members arguments for tar that select entries
 */
export async function unpackFolder(
  stages: readonly Readable[],
  dir: string,
  members: readonly string[] = [],
): Promise<void> {
  const owners = mayChangeOwners() ? '--same-owner' : '--no-same-owner';
  const tar = spawn('tar', [...UNPACK, owners, ...members], {
    cwd: dir,
    stdio: ['pipe', 'ignore', 'pipe'],
    env: TAR_ENV,
  });
  const [end, feed] = await Promise.allSettled([
    endOf(tar),
    pipeline([...stages, new RoomKeeper(dir).stream(), tar.stdin]),
  ]);
  const fault = feed.status === 'rejected' && !isReaderGone(feed.reason) ? feed : end;
  if (fault.status === 'rejected') throw fault.reason;
  await disarm(dir);
  await syncFileSystem(dir);
}

/** Removes device files and setuid/setgid bits, because archives are untrusted. */
export async function disarm(dir: string): Promise<void> {
  const devices = ['(', '-type', 'b', '-o', '-type', 'c', ')', '-delete'];
  const setIds = ['-type', 'f', '-perm', '/6000', '-exec', 'chmod', 'ug-s', '{}', '+'];
  await promisify(execFile)('find', [dir, '-xdev', '(', ...devices, ')', '-o', '(', ...setIds, ')']);
}

export async function endOf(tar: ReturnType<typeof spawn>): Promise<void> {
  let said = '';
  tar.stderr?.on('data', (data: Buffer) => (said = (said + data.toString()).slice(-500)));
  const { promise, resolve, reject } = Promise.withResolvers<number | null>();
  tar.once('error', reject).once('close', resolve);
  const status = await promise;
  if (status !== 0) throw new Error(said.trim() || `tar exited with status ${status}`);
}

/** tar stops reading at the end-of-archive marker, so failing to write the padding after it is harmless. */
function isReaderGone(error: unknown): boolean {
  const { code } = error as NodeJS.ErrnoException;
  return code === 'EPIPE' || code === 'ERR_STREAM_PREMATURE_CLOSE';
}
