import { ENGINES } from '../../src/lib/databases/engines.ts';
import { rotateCommand } from '../lib/data/databases/database-commands.ts';

export default rotateCommand(ENGINES.mysql);
