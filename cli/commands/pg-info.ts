import { infoCommand } from '../lib/data/databases/database-commands.ts';
import { POSTGRESQL } from '../lib/data/databases/databases.ts';

export default infoCommand(POSTGRESQL);
