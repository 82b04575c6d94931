import { ENGINES } from '../../src/lib/databases/engines.ts';
import { downloadCommand } from '../lib/data/databases/dump-commands.ts';

export default downloadCommand(
  ENGINES.postgresql,
  "An add-on's dump has the custom format of `pg_dump`, which the standard `pg_restore` can read. An app that runs a PostgreSQL image gives plain SQL.",
);
