import { opendir } from 'node:fs/promises';
import { join, relative } from 'node:path';
import { NoVariant } from '../../../../src/deploys/variants/no-variant.ts';
import { machineOf } from '../slug-pack.ts';

/** Rejects source code whose compiled programs are all for other processors. Its build would succeed, and then crash. */
export async function mustBePortable(dir: string): Promise<void> {
  const own = await machineOf(process.execPath);
  let foreign: string | null = null;
  for await (const entry of await opendir(dir, { recursive: true })) {
    const path = join(entry.parentPath, entry.name);
    const machine = entry.isFile() ? await machineOf(path) : null;
    if (machine === own) return;
    if (machine !== null) foreign ??= relative(dir, path);
  }
  if (foreign !== null) throw new NoVariant(`its file "${foreign}" is compiled for another architecture`);
}
