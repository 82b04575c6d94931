import { hasCode } from '../../../lib/files/system-calls.ts';
import type { FileIndex } from './file-index.ts';

/** Says which file cannot be read, because the system's error has only the number of a handle. */
export function* naming(index: FileIndex, id: number, work: Generator<void>): Generator<void> {
  try {
    yield* work;
  } catch (cause) {
    if (!hasCode(cause, ['EACCES', 'EIO'])) throw cause;
    const found = hasCode(cause, ['EIO']) ? 'the disk cannot read' : 'the agent has no permission to read';
    throw new Error(`${found} ${JSON.stringify(index.pathTo(id))}`, { cause });
  }
}
