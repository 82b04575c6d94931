import { mountOf, parseMounts } from '../../../src/dynos/folders/mount-table.ts';
import { textOrEmpty } from './text-or-empty.ts';

/** Names the mount that holds a path, without touching the path. */
export function deviceOf(path: string): string {
  return mountOf(parseMounts(textOrEmpty('/proc/self/mountinfo')), path)?.device ?? '';
}
