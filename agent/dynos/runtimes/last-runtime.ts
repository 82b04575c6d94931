import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { replaceFile } from '../../../outside/replace.ts';
import type { Runtime } from '../../../src/interfaces/runtime.ts';
import { unlessMissing } from '../../lib/files/disk.ts';

/** The runtime last used with this data directory. Null if none was, or if an older version did not record it. */
export async function lastRuntime(dir: string): Promise<Runtime['kind'] | null> {
  const text = (await unlessMissing(readFile(pathIn(dir), 'utf8')))?.trim();
  return text === 'docker' || text === 'process' ? text : null;
}

export async function noteRuntime(dir: string, kind: Runtime['kind']): Promise<void> {
  await replaceFile(pathIn(dir), `${kind}\n`);
}

function pathIn(dir: string): string {
  return join(dir, 'runtime');
}
