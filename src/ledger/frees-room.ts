import type { Command } from './command.ts';

/** Whether the command deletes a copy of data. A full disk accepts it, because that is the way out. */
export function freesRoom(command: Command): boolean {
  if (command.type === 'volume.backup') return command.kept === null;
  if (command.type === 'addon.replace') return command.stored === null;
  return ['backup.forget', 'point.forget', 'addon.discard', 'app.purge'].includes(command.type);
}
