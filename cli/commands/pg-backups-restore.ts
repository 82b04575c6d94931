import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { resolve } from 'node:path';
import { CliError } from '../lib/line/cli-error.ts';
import { confirmFlag, defineCommand } from '../lib/line/command.ts';
import { confirm } from '../lib/line/confirm.ts';
import { DUMP_MS, dumpPath, findDatabase, POSTGRESQL } from '../lib/data/databases/databases.ts';
import { mustHaveFormat } from '../lib/data/databases/dump-format.ts';
import { copyInsteadOfFile, copyPath, wrongCopy } from '../lib/data/copies.ts';

export default defineCommand({
  ofApp: true,
  args: {
    file: {
      is: 'required',
      summary: 'dump created by `kith pg:backups:download` or `pg_dump -Fc`, or an id from `kith backups`',
    },
    addon: { is: 'optional', summary: 'add-on name or attachment name' },
  },
  flags: {
    reset: { kind: 'boolean', summary: 'also drop tables and other objects that the dump lacks' },
    confirm: confirmFlag('APP', 'app name, to confirm'),
  },
  details:
    'The peer runs `pg_restore` in a single transaction. Objects in the dump replace those with the same name. If the restore fails, nothing changes.',
  examples: ['kith pg:backups:restore monday.dump -a blog'],
  async run(context) {
    const { api, screen, args, flags, world } = context;
    if (/^https?:\/\//.test(args.file))
      throw new CliError('Expected a local file, got a URL', {
        hint: 'Download the dump first, as with `heroku pg:backups:download`',
      });
    const path = resolve(world.cwd, args.file);
    const found = await stat(path).catch((error: unknown) => copyInsteadOfFile(api, args.file, path, error));
    if ('id' in found && found.type !== 'database') throw wrongCopy(found, 'a dump');
    // The endpoint for a reset also takes SQL, and would restore nothing of a plain dump, which has no COMMIT.
    // Without a reset, the status is that of other restores that the peer rejects.
    if ('size' in found && (flags.reset || found.isFile()))
      await mustHaveFormat(path, args.file, 'custom', flags.reset ? 1 : 2);
    const addon = await findDatabase(context, POSTGRESQL, args.addon);
    const loss = flags.reset ? 'drops everything' : 'overwrites the data';
    await confirm(world, [addon.app.name, addon.name], flags.confirm, `This ${loss} in ${addon.name}`);
    const into = { app: addon.app.id, name: addon.id };
    // A separate endpoint, so an agent that cannot reset rejects the request.
    const target = flags.reset ? (`/kith/addons/${addon.id}/data` as const) : dumpPath(addon);
    await screen.progress(`Restoring ${screen.paintErr.cyan(addon.name)}`, (): Promise<unknown> =>
      'id' in found
        ? api.post(`${copyPath(found)}/restore`, { into, reset: flags.reset }, { timeoutMs: DUMP_MS })
        : api.upload(target, { source: () => createReadStream(path), bytes: found.size }, DUMP_MS),
    );
    if (screen.isJson) screen.json(addon);
  },
});
