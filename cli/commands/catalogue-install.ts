import { readEntry } from '../lib/deploys/catalogue/entries.ts';
import { installEntry } from '../lib/deploys/catalogue/install-entry.ts';
import { INSTALLATION_FLAGS, parseChoices } from '../lib/deploys/catalogue/installation.ts';
import { REPLICATE_FLAGS } from '../lib/deploys/compose/apply/replicate.ts';
import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  args: { service: { is: 'required', summary: 'name from `kith catalogue`' } },
  flags: {
    name: { value: 'NAME', summary: "name of the app and project (default: the service's)" },
    ...INSTALLATION_FLAGS,
    peer: { value: 'PEER', summary: 'host for the volumes' },
    ...REPLICATE_FLAGS,
    'no-replicate': { kind: 'boolean', summary: 'make no live copies, even with several hosts' },
    'no-backup': { kind: 'boolean', summary: 'do not schedule backups' },
  },
  details:
    'Generates passwords, starts the program and its database, and sets up nightly backups and live copies. Repeat the command to continue an interrupted installation or to start a stopped one.',
  examples: [
    'kith catalogue:install miniflux',
    'kith catalogue:install jellyfin --set media=/mnt/media --allow folders',
    'kith catalogue:install gitea --name git --url https://git.example.com',
  ],
  async run(context) {
    const { screen, flags, args } = context;
    const entry = readEntry(args.service, flags.name);
    const otherwise = flags['no-replicate'] ? 'none' : 'if-possible';
    const statuses = await installEntry(context, entry, {
      ...parseChoices(flags, entry),
      project: flags.name ?? entry.name,
      peer: flags.peer,
      backsUp: !flags['no-backup'],
      liveCopies: flags.replicate ? 'required' : otherwise,
    });
    if (screen.isJson) screen.json(statuses);
  },
});
