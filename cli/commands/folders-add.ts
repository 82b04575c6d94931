import { addFolder, printFolders } from '../lib/data/folders.ts';
import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  args: {
    name: { is: 'required', summary: 'name of the folder in this cluster' },
    path: { is: 'required', summary: 'absolute path on the hosts' },
  },
  flags: { peer: { kind: 'list', value: 'PEER', summary: 'host that has the folder' } },
  details:
    'The folder must exist and be mounted. All its hosts must have the same files, as with a NAS. Without --peer, Kith takes the only host that has the path, or all that mount the same share there. Repeat the command to add a host or to change its path.',
  examples: ['kith folders:add films /mnt/nas/films --peer attic --peer cellar'],
  async run(context) {
    const { args, flags, screen } = context;
    const path = args.path.replace(/(?<=.)\/+$/, '');
    const added = await addFolder(context, { name: args.name, path, peers: flags.peer });
    if (screen.isJson) return screen.json(added);
    printFolders(screen, [added]);
    if (added.apps.length === 0)
      screen.note(`Mount it with \`kith ps:set TYPE folder=${added.name}:/PATH -a APP\``);
  },
});
