import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { allVolumes } from '../../../src/data/backups/obstacles.ts';
import type { View } from '../../../src/ledger/view.ts';
import { plainLine } from '../../../src/lib/text/plain-text.ts';
import type { UseKind } from '../../../src/monitoring/problems/kinds/disk-uses.ts';
import { backupsInReach } from '../../../src/ledger/reach.ts';

/** Paths with the same name count together. One that lies inside another counts only for itself. */
export type Taker = {
  readonly kind: UseKind;
  readonly name: string;
  readonly path: string;
  readonly volume?: VolumeNames;
};
type VolumeNames = { readonly app: string; readonly name: string };

const ENTRIES_MAX = 500;
const PATH_LENGTH_MAX = 120;
const PARENTS = ['', 'volumes', 'volumes/.mirrors/held'];
/** `.still` holds hard links to the files of volumes. */
const SKIPPED = new Set([
  'volumes',
  'volumes/.mirrors',
  'volumes/.still',
  'lost+found',
  'volumes/lost+found',
]);
const KNOWN: readonly (readonly [RegExp, UseKind, string])[] = [
  [/^(?:backups(?:-.*)?|restic)$/, 'backups', 'backups'],
  [/^history$/, 'backups', 'the rollback history of databases'],
  [/^volumes\/\.trash$/, 'backups', 'the trash'],
  [/^volumes(?:\/\.kept|\/\.unclear|\.copied-.*)$/, 'kept', 'kept data'],
  [/^(?:blobs|slugs|git|site-files)$/, 'slugs', 'slugs, images and sources'],
  [/^(?:keeper|runtime)$/, 'slugs', 'the files of running dynos'],
  [/^build-cache$/, 'cache', 'build caches'],
  [/^(?:site-)?logs$/, 'logs', 'logs'],
  [/^(?:store|spare|router|leases|\.probe)$/, 'slugs', "Kith's own records"],
];

/** Divides a data directory into the things that a user knows. */
export async function spaceTakers(dir: string, view: View): Promise<readonly Taker[]> {
  const volumes = new Map<string, VolumeNames>(
    allVolumes(view).map(({ app, volume }) => [volume.id, { app: app.name, name: volume.name }]),
  );
  const takerOf = (parent: string, entry: string): Taker => {
    const path = join(dir, parent, entry);
    const volume = volumes.get(entry.split('.')[0] ?? '');
    if (volume !== undefined) {
      const named = `"${volume.name}" of "${volume.app}"`;
      return parent === 'volumes'
        ? { kind: 'volume', name: `the volume ${named}`, path, volume }
        : { kind: 'copy', name: `the live copy of ${named}`, path, volume };
    }
    const [, kind, name] = KNOWN.find(([pattern]) => pattern.test(join(parent, entry))) ?? [];
    return { kind: kind ?? 'files', name: name ?? `"${plainLine(path, PATH_LENGTH_MAX)}"`, path };
  };
  const lists = PARENTS.map(async (parent) =>
    (await readdir(join(dir, parent)).catch(() => []))
      .filter((entry) => !SKIPPED.has(join(parent, entry)))
      .slice(0, ENTRIES_MAX)
      .map((entry) => takerOf(parent, entry)),
  );
  const backups = [...view.apps.values()]
    .flatMap(backupsInReach)
    .slice(0, ENTRIES_MAX)
    .map(({ archive }): Taker => ({ kind: 'backups', name: 'backups', path: join(dir, 'blobs', archive) }));
  return [...(await Promise.all(lists)).flat(), ...backups];
}
