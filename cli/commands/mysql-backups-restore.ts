import { unpacked } from '../../outside/unpacked.ts';
import { checkDump } from '../../src/data/databases/mysql/read-dump.ts';
import { ENGINES } from '../../src/lib/databases/engines.ts';
import { backupError } from '../lib/data/backup-file.ts';
import { restoreCommand } from '../lib/data/databases/dump-commands.ts';
import { fileError } from '../lib/line/file-error.ts';

export default restoreCommand(ENGINES.mysql, {
  files: 'SQL dump of one database, also as .gz, .zst or .zip',
  details:
    'Takes the dumps of `mysqldump`, `mariadb-dump`, phpMyAdmin, Adminer and WP-CLI. If a statement fails, Kith names its line. The app may also be one that runs a MySQL or MariaDB image.',
  /** The peer would find the same faults, but only after the upload. */
  async check({ path, isRegular, source }, _place, { table }): Promise<void> {
    if (!isRegular) throw fileError(path, 'it is not a regular file');
    const tables = table.length === 0 ? undefined : table;
    await checkDump(unpacked(source()), { tables }).catch((error: unknown) => {
      throw backupError(path, error);
    });
  },
});
