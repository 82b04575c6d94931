import { ENGINES } from '../../src/lib/databases/engines.ts';
import { restoreCommand } from '../lib/data/databases/dump-commands.ts';
import { mustHaveFormat } from '../lib/data/databases/dump-format.ts';

export default restoreCommand(ENGINES.postgresql, {
  files: 'dump created by `pg:backups:download` or `pg_dump -Fc`',
  details: 'If the restore fails, nothing changes. An app that runs a PostgreSQL image also takes plain SQL.',
  async check(file, place, flags): Promise<void> {
    // The endpoint for a reset also takes SQL, and would restore nothing of a plain dump, which has no COMMIT.
    // Without a reset, the status is that of other restores that the peer rejects.
    if (place.tag === 'addon' && (flags.reset || file.isRegular))
      await mustHaveFormat(file, 'custom', flags.reset ? 1 : 2);
    // An add-on begins to change while the dump still arrives, so damage must show before.
    if (place.tag === 'addon' && file.isSealed) for await (const _ of file.source());
  },
});
