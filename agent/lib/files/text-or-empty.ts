import { readFileSync } from 'node:fs';

/** Reads a system file that may be absent or hidden, such as one of a process that has exited. Returns '' on any error. */
export function textOrEmpty(path: string): string {
  try {
    // For any other encoding, Node allocates large buffers for a file of unknown size.
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}
