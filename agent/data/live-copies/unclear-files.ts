import { join } from 'node:path';
import type { VolumeId } from '../../../src/ids.ts';
import type { View } from '../../../src/ledger/view.ts';
import { namesOf } from '../../lib/files/disk.ts';
import type { Problem } from '../../../src/monitoring/problems/problem-types.ts';
import { problem } from '../../../src/monitoring/problems/problem.ts';

type Apps = Pick<View, 'apps'>;

/** The names of a volume in a command. */
type Words = { readonly app: string; readonly volume: string };

/** A peer may report 100 problems in all. */
const VOLUMES_MAX = 10;

/** Reports the files that this host's mirrors saved before an unclear change, until the user deletes them. */
export async function unclearFiles(
  volumesDir: string,
  host: string,
  view: Apps,
): Promise<readonly Problem[]> {
  const problems: Problem[] = [];
  for (const entry of await entriesOf(join(volumesDir, '.unclear'), view))
    if ((await namesOf(entry.path)).length > 0)
      problems.push(problem('volume_change_unclear', { host, ...entry }));
  return problems.slice(0, VOLUMES_MAX);
}

/** Reports the damage that this host's mirrors had when they took over, until the user deletes the list. */
export async function damagedTakeovers(
  volumesDir: string,
  host: string,
  view: Apps,
): Promise<readonly Problem[]> {
  return (await entriesOf(join(volumesDir, '.damaged'), view))
    .slice(0, VOLUMES_MAX)
    .map((entry) => problem('volume_took_over_damaged', { host, ...entry }));
}

async function entriesOf(
  dir: string,
  { apps }: Apps,
): Promise<readonly { readonly path: string; readonly known: Words | null }[]> {
  return ((await namesOf(dir)) as VolumeId[]).map((id) => {
    const app = apps.values().find(({ volumes }) => volumes.has(id));
    const name = app?.volumes.get(id)?.name;
    return { path: join(dir, id), known: app ? { app: app.name, volume: name ?? id } : null };
  });
}
