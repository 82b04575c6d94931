import { addFolder, forgetMount, printFolders, setFolderBackups } from '../lib/data/folders.ts';
import { UsageError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  args: {
    name: { is: 'required', summary: 'name of the folder in this cluster' },
    path: { is: 'optional', summary: 'absolute path on the hosts' },
  },
  flags: {
    peer: { kind: 'list', value: 'PEER', summary: 'host that has the folder' },
    backup: { kind: 'boolean', summary: "include it in the cluster's backups" },
    'no-backup': { kind: 'boolean', summary: 'leave it out of them again' },
    'forget-mount': {
      kind: 'list',
      value: 'PATH',
      summary: 'back up and restore without this mount inside it',
    },
  },
  details:
    'The folder must exist and be mounted. All its hosts must have the same files, as with a NAS. Without --peer, Kith takes the only host that has the path, or all that mount the same share there. Repeat the command to add a host or to change its path. Without a path, it only changes the backups of a known folder.',
  examples: [
    'kith folders:add films /mnt/nas/films --peer attic --peer cellar',
    'kith folders:add photos /mnt/disk/photos --backup',
    'kith folders:add photos --no-backup',
    'kith folders:add photos --forget-mount old-disk',
  ],
  async run(context) {
    const { args, flags, screen } = context;
    const { name } = args;
    const path = args.path?.replace(/(?<=.)\/+$/, '');
    if (flags.backup && flags['no-backup'])
      throw new UsageError('Expected either --backup or --no-backup', 'See `kith help folders:add`');
    const named = path === undefined ? null : await addFolder(context, { name, path, peers: flags.peer });
    const isChosen = (flags.backup || flags['no-backup']) && (named !== null || flags.peer.length === 0);
    let added = isChosen ? await setFolderBackups(context, name, flags.backup) : named;
    for (const mount of flags['forget-mount']) added = await forgetMount(context, name, mount);
    if (added === null)
      throw new UsageError('Missing argument PATH', `For example: \`kith folders:add ${name} /mnt/${name}\``);
    if (screen.isJson) return screen.json(added);
    printFolders(screen, [added]);
    if (named !== null && added.apps.length === 0)
      screen.note(
        `On a host with Docker, mount it with \`kith ps:set TYPE folder=${added.name}:/PATH -a APP\``,
      );
  },
});
