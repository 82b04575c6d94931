import { join } from 'node:path';
import { namesOf } from './files/disk.ts';

/** Has one file for each dyno whose data is on its way to a volume; see `agent/data/volumes/unkept/keep-orders.ts`. */
export function sparedFolder(dataDir: string): string {
  return join(dataDir, 'keeping');
}

/** Has one file for each dyno that still needs its last look; see `agent/data/volumes/unkept/dyno-trash.ts`. */
export function unsearchedFolder(dataDir: string): string {
  return join(dataDir, 'unsearched');
}

/** Ends the name of the record of an ended dyno whose data has fitted no copy; see `agent/data/volumes/unkept/left-dynos.ts`. */
export const LEFT = '.left';

/** The dynos of which a removal leaves the files. */
export async function leftDynos(dataDir: string): Promise<ReadonlySet<string>> {
  const names = await namesOf(unsearchedFolder(dataDir));
  return new Set(names.flatMap((name) => (name.endsWith(LEFT) ? name.slice(0, -LEFT.length) : [])));
}

/** The dynos whose files must outlast a shutdown or a reboot. */
export async function sparedDynos(dataDir: string): Promise<ReadonlySet<string>> {
  const names = [...(await namesOf(sparedFolder(dataDir))), ...(await namesOf(unsearchedFolder(dataDir)))];
  return new Set(names.map((name) => (name.endsWith(LEFT) ? name.slice(0, -LEFT.length) : name)));
}
