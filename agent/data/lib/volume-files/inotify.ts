import { constants, readFileSync, readSync } from 'node:fs';
import { pathOf } from './handles.ts';
import { systemCall, unless } from '../../../lib/files/system-calls.ts';

/** `name` is empty if the event is about the watched inode itself. The two events of a rename share a `cookie`. */
export type InotifyEvent = {
  readonly watch: number;
  readonly mask: number;
  readonly cookie: number;
  readonly name: string;
};

/** See inotify(7). `NAMES` covers creating, deleting and renaming. */
export const IN = {
  MODIFY: 0x2,
  ATTRIB: 0x4,
  CLOSE_WRITE: 0x8,
  MOVED_FROM: 0x40,
  MOVED_TO: 0x80,
  CREATE: 0x100,
  NAMES: 0x3c0,
  OVERFLOW: 0x4000,
  IGNORED: 0x8000,
  IS_FOLDER: 0x40000000,
} as const;
export const USER_WATCHES = Number(
  unless(['ENOENT'], () => readFileSync('/proc/sys/fs/inotify/max_user_watches', 'utf8')),
);
const O_CLOEXEC = 0o2000000;
const FIONREAD = 0x541b;
const HEAD_BYTES = 16;

/** Unlike `fs.watch`, this reports an overflow, and can tell that every event so far has been read. */
export class Inotify implements Disposable {
  #fd: number | null = unless(['EMFILE', 'ENOSYS'], () =>
    systemCall('inotifyInit', constants.O_NONBLOCK | O_CLOEXEC),
  );

  /** Returns null if the user has no watches left. */
  add(handle: number, mask: number = IN.MODIFY | IN.ATTRIB | IN.CLOSE_WRITE | IN.NAMES): number | null {
    const fd = this.#fd;
    if (fd === null) return null;
    return unless(['ENOSPC', 'ENOMEM', 'EACCES'], () => systemCall('inotifyAdd', fd, pathOf(handle), mask));
  }

  remove(watch: number): void {
    const fd = this.#fd;
    if (fd !== null) unless(['EINVAL'], () => systemCall('inotifyRemove', fd, watch));
  }

  /** All events up to now. Writes through `mmap` and `io_submit` cause none. */
  *drain(): Generator<InotifyEvent> {
    if (this.#fd === null) return;
    const waiting = new Int32Array(1);
    systemCall('ioctl', this.#fd, FIONREAD, waiting);
    if (!waiting[0]) return;
    const events = Buffer.allocUnsafe(waiting[0]);
    const length = readSync(this.#fd, events);
    for (let at = 0; at < length;) {
      const start = at + HEAD_BYTES;
      const end = start + events.readUInt32LE(at + 12);
      const name = end === start ? '' : events.toString('latin1', start, events.indexOf(0, start));
      yield {
        watch: events.readInt32LE(at),
        mask: events.readUInt32LE(at + 4),
        cookie: events.readUInt32LE(at + 8),
        name,
      };
      at = end;
    }
  }

  [Symbol.dispose](): void {
    if (this.#fd !== null) systemCall('close', this.#fd);
    this.#fd = null;
  }
}
