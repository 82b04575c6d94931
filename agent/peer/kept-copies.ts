import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { Problem } from '../../src/examination.ts';
import type { View } from '../../src/ledger/view.ts';

/** A peer may report 100 problems in all. */
const COPIES_MAX = 10;

/** Reports the copies that forced promotions left on this host, until the user deletes them. */
export async function keptCopies(
  dataDir: string,
  host: string,
  view: Pick<View, 'apps'>,
): Promise<readonly Problem[]> {
  const dir = join(dataDir, 'volumes', '.kept');
  const names = await readdir(dir).catch((): string[] => []);
  return names.slice(0, COPIES_MAX).map((name) => {
    const app = view.apps.values().find(({ volumes }) => volumes.keys().some((id) => name.includes(id)));
    const path = join(dir, name);
    return {
      id: 'database_copy_kept',
      severity: 'warning',
      message: `"${host}" keeps the data that ${app ? `"${app.name}"` : 'a database server'} had there before a forced promotion. It may have writes that the server lacks: ${path}`,
      hint: `To read it, start a scratch server on a copy of that folder: see "Kept data" in docs/failover.md. To delete it, run on "${host}": sudo rm -r '${path.replaceAll("'", `'\\''`)}'`,
    };
  });
}
