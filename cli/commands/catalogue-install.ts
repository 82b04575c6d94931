import { APP_NAME_PATTERN } from '../../src/ids.ts';
import { replicateIfPossible, scheduleBackups } from '../lib/catalogue/backups.ts';
import { AT_HOME, readEntry } from '../lib/catalogue/entries.ts';
import { allowedNetworks, compareEntry, INSTALLATION_FLAGS } from '../lib/catalogue/installation.ts';
import { applyChanges, applyEarlyChanges } from '../lib/compose/apply/apply.ts';
import { printStatus, projectStatus } from '../lib/compose/report.ts';
import { UsageError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';
import { REPLICATE_FLAGS, replicateVolumes } from '../lib/compose/apply/replicate.ts';

export default defineCommand({
  args: { service: { is: 'required', summary: 'name from `kith catalogue`' } },
  flags: {
    name: { kind: 'string', value: 'NAME', summary: "name of the app and project (default: the service's)" },
    ...INSTALLATION_FLAGS,
    peer: { kind: 'string', value: 'PEER', summary: 'host for the volumes' },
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
    const project = flags.name ?? entry.name;
    if (!APP_NAME_PATTERN.test(project))
      throw new UsageError(
        `Invalid name "${project}"`,
        'Use 3 to 30 lower-case letters, digits and dashes, and start with a letter',
      );
    const asked = { ...flags, project, keepsImages: true };
    // The app's URL is known only once the app exists.
    const first = await compareEntry(context, entry, asked);
    await applyEarlyChanges(context, first.changes);
    const { plan, changes, app } = await compareEntry(context, entry, { ...asked, first, isRepeated: true });
    await applyChanges(context, changes);
    const apps = changes.map(({ service }) => service.app);
    if (!flags['no-backup']) await scheduleBackups(context, apps, entry.caches);
    if (flags.replicate) await replicateVolumes(context, apps);
    else if (!flags['no-replicate'] && !plan.isLegacy) await replicateIfPossible(context, apps);
    const statuses = await projectStatus(context.api, project);
    if (screen.isJson) return screen.json(statuses);
    printStatus(screen, statuses);
    screen.lines(['', ...entry.notes]);
    if (!plan.isLegacy && (await allowedNetworks(context, app)) === AT_HOME)
      screen.line(`It answers only at home. To open its public domains: kith routing:unset allow -a ${app}`);
    if (entry.password !== null)
      screen.line(`To see the password: kith config:get ${entry.password} -a ${app}`);
  },
});
