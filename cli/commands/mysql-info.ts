import { ENGINES } from '../../src/lib/databases/engines.ts';
import { infoCommand } from '../lib/data/databases/database-commands.ts';

export default infoCommand(ENGINES.mysql);
