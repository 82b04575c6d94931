import { infoCommand } from '../lib/data/databases/database-commands.ts';
import { REDIS } from '../lib/data/databases/databases.ts';

export default infoCommand(REDIS);
