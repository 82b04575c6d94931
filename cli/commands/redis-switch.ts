import { switchCommand } from '../lib/databases/followers/switch-command.ts';

export default switchCommand('redis');
