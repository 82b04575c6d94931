import { UNSETTLED_MAX } from '../../ledger/backups/backup-bodies.ts';
import type { UnsettledFiles } from '../../ledger/backups/backup-types.ts';

/** Adds a file to a list that fits into the ledger. A long path loses its start. */
export function withUnsettled(list: UnsettledFiles | undefined, path: string): UnsettledFiles {
  const { count = 0, paths = [] } = list ?? {};
  const shown = path.length > UNSETTLED_MAX.length ? `…${path.slice(1 - UNSETTLED_MAX.length)}` : path;
  return {
    count: count + 1,
    paths: paths.length < UNSETTLED_MAX.paths ? [...paths, shown.toWellFormed()] : paths,
  };
}
