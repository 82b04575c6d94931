import { switchCommand } from '../lib/data/databases/followers/switch-command.ts';

export default switchCommand('postgresql');
