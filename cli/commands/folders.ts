import { printFolders, printRunningRestores } from '../lib/data/folders.ts';
import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  details: 'Shows which hosts have each folder now, which apps mount it, and its last backup.',
  async run({ api, screen }) {
    const folders = await api.get('/kith/folders');
    if (screen.isJson) return screen.json(folders);
    if (folders.length === 0)
      return screen.note('No host folders. Add one with `kith folders:add NAME PATH`');
    printFolders(screen, folders);
    await printRunningRestores({ api, screen }, folders);
  },
});
