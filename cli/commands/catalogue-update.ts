import { backUpNow } from '../lib/catalogue/backups.ts';
import { readEntry } from '../lib/catalogue/entries.ts';
import { compareEntry, INSTALLATION_FLAGS, parseChoices } from '../lib/catalogue/installation.ts';
import { applyChanges } from '../lib/compose/apply/apply.ts';
import { stepsOf } from '../lib/compose/apply/compare.ts';
import { mustFindProjectApps } from '../lib/compose/apply/project-apps.ts';
import { printChanges, runReport } from '../lib/compose/report.ts';
import { CliError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';
import type { Context } from '../lib/line/context.ts';
import { shellQuote } from '../lib/print/quote.ts';
import { newestReleases } from '../lib/releases.ts';

export default defineCommand({
  args: { name: { is: 'required', summary: 'name that the service was installed under' } },
  flags: {
    ...INSTALLATION_FLAGS,
    'dry-run': { kind: 'boolean', summary: 'show the changes without making them' },
    'no-backup': { kind: 'boolean', summary: 'do not back up first' },
  },
  details:
    'Looks for newer images and catalogue settings. If there are any, backs up all volumes and then applies them. Config vars that you changed are kept.',
  examples: [
    'kith catalogue:update miniflux --dry-run',
    'kith catalogue:update git --url https://code.example.com',
  ],
  async run(context) {
    const { api, screen, flags, args } = context;
    const apps = await mustFindProjectApps(api, args.name);
    const installed = apps[0]?.marker.catalogue;
    if (installed === undefined)
      throw new CliError(`"${args.name}" is not from the catalogue`, {
        hint: 'Update it with `kith compose:up --pull`',
      });
    const entry = readEntry(installed.entry);
    const { plan, changes } = await compareEntry(context, entry, {
      ...parseChoices(flags, entry),
      neverAsks: flags['dry-run'],
      project: args.name,
      pulls: true,
    });
    if (!flags['dry-run'] && changes.flatMap(stepsOf).length > 0) {
      if (!flags['no-backup'])
        await prepareUndo(
          context,
          args.name,
          installed.entry,
          apps.map(({ app }) => app),
          flags.owner,
        );
      await applyChanges(context, changes);
    }
    if (screen.isJson) screen.json(runReport(plan, changes));
    else if (flags['dry-run']) printChanges(screen, changes);
    else screen.line(changes.flatMap(stepsOf).length > 0 ? `Updated ${args.name}` : 'Nothing to update');
  },
});

/** Prints the commands first, so that the user has them if the update fails or is interrupted. */
async function prepareUndo(
  context: Context,
  project: string,
  entry: string,
  apps: readonly string[],
  owners: readonly string[],
): Promise<void> {
  const { api, screen } = context;
  const restores = await backUpNow(context, apps, readEntry(entry).caches);
  screen.note('To undo this update:');
  // Otherwise the old program would run on the new data, and write between the restores.
  screen.note(`    kith compose:down -p ${project}`);
  for (const app of apps) {
    for (const { label } of await newestReleases(api, `/apps/${app}`, 1))
      screen.note(`    kith rollback ${label} -a ${app}`);
  }
  for (const command of restores) screen.note(`    ${command}`);
  const accepted = owners.map((owner) => ` --owner ${shellQuote(owner)}`).join('');
  screen.note(`    kith catalogue:install ${entry} --name ${project} --no-backup --no-replicate${accepted}`);
}
