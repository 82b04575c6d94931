/*
 * Pseudoterminals, straight from the kernel: node-pty's binary for arm64 needs glibc 2.34, while Node runs on 2.28.
 * See pts(4) and ioctl_tty(2). The requests have the same numbers on x64 and arm64.
 */
import { closeSync, constants, openSync } from 'node:fs';
import { systemCall } from '../../../lib/files/system-calls.ts';

const TIOCSPTLCK = 0x4004_5431;
const TIOCGPTN = 0x8004_5430;
const TIOCSWINSZ = 0x5414;

/** Returns the descriptors of both ends. */
export function openPty(columns: number, rows: number): { readonly master: number; readonly slave: number } {
  const flags = constants.O_RDWR | constants.O_NOCTTY;
  const master = openSync('/dev/ptmx', flags | constants.O_NONBLOCK);
  try {
    const index = new Uint32Array(1);
    systemCall('ioctl', master, TIOCSPTLCK, Int32Array.of(0));
    systemCall('ioctl', master, TIOCGPTN, index);
    resizePty(master, columns, rows);
    return { master, slave: openSync(`/dev/pts/${index[0]}`, flags) };
  } catch (error) {
    closeSync(master);
    throw error;
  }
}

export function resizePty(master: number, columns: number, rows: number): void {
  systemCall('ioctl', master, TIOCSWINSZ, Uint16Array.of(rows, columns, 0, 0));
}
