import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { must, run } from '../../lib/kith.ts';
import type { LabHost } from '../host.ts';

export const APP_SOURCE = join(import.meta.dirname, 'app');

/** What `app/store.py` finds in one copy. */
export type Checked = { readonly problems: readonly string[]; readonly ids: readonly string[] };

/** A volume's folders on a host, oldest first. */
export function foldersOf({ dir }: LabHost, volume: string, below: '' | '.kept' = ''): readonly string[] {
  const parent = join(dir, 'volumes', below);
  const names = existsSync(parent) ? readdirSync(parent) : [];
  return names.toSorted().flatMap((name) => (name.includes(volume) ? join(parent, name) : []));
}

/** @param folders the database's folder, then that of the files if they have their own volume */
export async function checkFolders(...folders: readonly string[]): Promise<Checked> {
  return JSON.parse(must(await run('python3', [join(APP_SOURCE, 'store.py'), ...folders])).stdout) as Checked;
}

export function mustBeSound(what: string, { problems }: Checked): void {
  if (problems.length > 0) throw new Error(`${what} is damaged: ${problems.join('; ')}`);
}
