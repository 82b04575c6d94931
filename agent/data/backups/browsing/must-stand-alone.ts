import { childPath } from '../../../../src/api/files/raw-path.ts';
import { PlatformError } from '../../../../src/errors.ts';
import { entryIn, parentsOf } from '../../lib/entry-in.ts';
import { SQLITE } from '../copies/unpack-copy.ts';

/** These mark the data folders of MariaDB or MySQL, PostgreSQL and MongoDB. */
const MARKERS = ['ibdata1', 'PG_VERSION', 'WiredTiger'];
const SETTINGS = /\.(?:conf|cnf|pem|crt|key)$/;

/** Refuses to change a part of a database in the volume at `root`, whose files fit together only at one instant. */
export async function mustStandAlone(root: string, path: string, verb = 'restore'): Promise<void> {
  const whole = SETTINGS.test(path) ? null : await databaseAround(root, path);
  if (whole === null) return;
  throw new PlatformError('conflict', `Cannot ${verb} "${path}" alone: that would damage its database`, {
    hint:
      verb !== 'restore'
        ? "Use the database's own tools in the console"
        : `Restore ${whole === '' ? 'the whole volume' : `"${whole}"`} instead`,
  });
}

async function databaseAround(root: string, path: string): Promise<string | null> {
  const isFile = async (other: string): Promise<boolean> => {
    const entry = await entryIn(root, other);
    return entry.tag === 'found' && entry.stats.isFile();
  };
  for (const folder of ['', ...parentsOf(path)])
    for (const marker of MARKERS) if (await isFile(childPath(folder, marker))) return folder;
  const suffix = [...SQLITE.journals, SQLITE.index].find((each) => path.endsWith(each));
  const main = suffix === undefined ? null : path.slice(0, -suffix.length);
  return main !== null && (await isFile(main)) ? main : null;
}
