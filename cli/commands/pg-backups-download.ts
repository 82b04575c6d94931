import { lstat } from 'node:fs/promises';
import { basename, resolve } from 'node:path';
import { formatBytes } from '../lib/print/bytes.ts';
import { CliError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';
import { DUMP_MS, dumpPath, findDatabase, POSTGRESQL } from '../lib/data/databases/databases.ts';
import { dumpNameAtSite } from '../lib/data/databases/dump-name.ts';
import { warnIfInCheckout } from '../lib/deploys/checkout-warning.ts';
import { writeWhole } from '../lib/write-whole.ts';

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
    const { api, screen, args, flags, world } = context;
    const addon = await findDatabase(context, POSTGRESQL, args.addon);
    const name = context.site === null ? addon.name : dumpNameAtSite(addon, args.addon);
    const target = resolve(world.cwd, flags.output ?? `${basename(name)}.dump`);
    if ((await lstat(target).catch(() => null)) !== null) {
      throw new CliError(`Cannot write "${target}": it already exists`, {
        hint: 'Choose another file name with --output',
      });
    }
    const bytes = await screen.progress(
      `Dumping ${screen.paintErr.cyan(addon.name)}`,
      async () => writeWhole(target, await api.stream(dumpPath(addon), { timeoutMs: DUMP_MS })),
      (written) => `done, ${formatBytes(written)} in ${target}`,
    );
    await warnIfInCheckout(context, target);
    if (screen.isJson) screen.json({ path: target, bytes });
  },
});
