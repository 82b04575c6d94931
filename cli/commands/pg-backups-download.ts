import { ENGINES } from '../../src/lib/databases/engines.ts';
import { posix } from 'node:path';
import { hideFromGit } from '../lib/deploys/hide-from-git.ts';
import { defineCommand } from '../lib/line/command.ts';
import { DUMP_MS, dumpPath, findDatabase } from '../lib/data/databases/databases.ts';
import { dumpNameAtSite } from '../lib/data/databases/dump-name.ts';
import { saveNewBackup } from '../lib/data/backups.ts';
import { localPath } from '../lib/local-name.ts';

export default defineCommand({
  ofApp: true,
  args: { addon: { is: 'optional', summary: 'add-on name or attachment name' } },
  flags: {
    output: { short: 'o', value: 'FILE', summary: 'file to write (default: NAME.dump)' },
  },
  details:
    'The peer runs `pg_dump` and sends the dump in custom format, which the standard `pg_restore` can read. The file is not encrypted.',
  examples: ['kith pg:backups:download -a blog -o monday.dump'],
  async run(context) {
    const { api, screen, args, flags } = context;
    const addon = await findDatabase(context, ENGINES.postgresql, args.addon);
    const name = context.site === null ? addon.name : dumpNameAtSite(addon, args.addon);
    const file =
      flags.output ??
      (await hideFromGit(
        context.world,
        localPath(context.world.cwd, `${posix.basename(name)}.dump`, 'Choose another name with --output'),
      ));
    await saveNewBackup(context, file, `Dumping ${screen.paintErr.cyan(addon.name)}`, () =>
      api.stream(dumpPath(addon), { timeoutMs: DUMP_MS }),
    );
  },
});
