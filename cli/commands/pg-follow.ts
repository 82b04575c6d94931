import { followCommand } from '../lib/databases/followers/follow-command.ts';

export default followCommand('postgresql');
