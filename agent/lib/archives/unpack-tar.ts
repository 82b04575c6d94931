import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { pipeline } from 'node:stream/promises';
import { PlatformError } from '../../../src/errors.ts';
import { RoomKeeper } from '../files/keep-room.ts';
import { killWhenStuck } from '../processes/kill-when-stuck.ts';
import { readZstd } from './zstd-files.ts';

/**
 * Unpacks a `.tar.zst` into `dir`. Existing files are replaced, never modified in place, so they can safely be hard
 * links into another tree.
 * @param uid the user to unpack as if the agent is root, so that the archive cannot create device nodes
 */
export async function unpackTar(path: string, dir: string, uid: number | null): Promise<void> {
  const user = uid === null ? {} : { uid, gid: uid };
  const tar = spawn('tar', ['-x', '--no-same-owner', '-p'], {
    cwd: dir,
    stdio: ['pipe', 'ignore', 'pipe'],
    ...user,
  });
  killWhenStuck(tar);
  let said = '';
  tar.stderr.on('data', (data: Buffer) => (said = (said + data.toString()).slice(-500)));
  const closed = once(tar, 'close') as Promise<[number | null]>;
  const fed = pipeline(readZstd(path), new RoomKeeper(dir).stream(), tar.stdin);
  const [end, feed] = await Promise.allSettled([closed, fed]);
  if (end.status === 'rejected') throw end.reason;
  if (feed.status === 'rejected' && feed.reason instanceof PlatformError) throw feed.reason;
  if (tar.killed) throw new Error('tar stopped making progress');
  if (end.value[0] !== 0) throw new Error(`tar: ${said.trim()}`);
  // tar stops reading at the end-of-archive marker, so writing the padding after it may fail harmlessly.
  if (feed.status === 'rejected' && !isReaderGone(feed.reason)) throw feed.reason;
}

function isReaderGone(error: unknown): boolean {
  const { code } = error as NodeJS.ErrnoException;
  return code === 'EPIPE' || code === 'ERR_STREAM_PREMATURE_CLOSE';
}
