import type { BackupFile } from '../../ledger/backups/backup-types.ts';
import type { View } from '../../ledger/view.ts';
import { andMore } from '../../lib/text/list-some.ts';

/**
 * Says which files a program was still editing when a backup had to end. Null if none.
 * @param showsPaths names of files are the app's data
 */
export function unsettledNote(
  view: View,
  { restic, snapshots }: BackupFile,
  showsPaths: boolean,
): string | null {
  const newest = (snapshots?.list ?? []).filter(
    ({ volume }, at, all) => volume !== null && all.findIndex((each) => each.volume === volume) === at,
  );
  const places = [{ volume: null, restic }, ...newest].flatMap(({ volume, restic: part }) => {
    if (part?.unsettled === undefined) return [];
    const { count, paths } = part.unsettled;
    const app = view.apps.values().find(({ volumes }) => volume !== null && volumes.has(volume));
    const where = volume && app ? ` in "${app.volumes.get(volume)?.name}" of "${app.name}"` : '';
    const names = paths.map((path) => JSON.stringify(path)).join(', ') + andMore(count - paths.length);
    return `${count} ${count === 1 ? 'file' : 'files'}${where}${showsPaths ? ` (${names})` : ''}`;
  });
  return places.length === 0
    ? null
    : `A program was editing ${places.join(' and ')}, which may be half written in this backup. The next backup reads them again`;
}
