import { followCommand } from '../lib/data/databases/followers/follow-command.ts';

export default followCommand('redis');
