import { ENGINES } from '../../src/lib/databases/engines.ts';
import { downloadCommand } from '../lib/data/databases/dump-commands.ts';

export default downloadCommand(
  ENGINES.mysql,
  'The dump is plain SQL, with views, triggers, routines and events, and without accounts. The app may also be one that runs a MySQL or MariaDB image.',
);
