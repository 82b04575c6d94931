import { ENGINES } from '../../src/lib/databases/engines.ts';
import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { resolve } from 'node:path';
import { ApiError, CliError } from '../lib/line/cli-error.ts';
import { confirmFlag, defineCommand } from '../lib/line/command.ts';
import { ask, confirm } from '../lib/line/confirm.ts';
import { DUMP_MS, dumpPath, findDatabase } from '../lib/data/databases/databases.ts';
import { mustHaveFormat } from '../lib/data/databases/dump-format.ts';
import { LOAD_FLAGS, loadFields, mustSuitLoad } from '../lib/data/databases/load-flags.ts';
import type { Warned } from '../../src/api/data/volume.ts';
import { copyInsteadOfFile, copyPath, wrongCopy } from '../lib/data/copies.ts';

/** What becomes of the tables that a dump lacks. */
type Others = 'drop' | 'keep' | 'ask';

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
    ...LOAD_FLAGS,
    confirm: confirmFlag('APP', 'app name, to confirm'),
  },
  details:
    'A dump that Kith made gives exactly its tables. If another file lacks tables that the database has, Kith asks whether to drop them, and a script adds --reset or --keep-others. The replaced data stays in the trash for a week, unless the host has Kith 0.24.0 or older. If the restore fails, nothing changes.',
  examples: ['kith pg:backups:restore monday.dump -a blog'],
  async run(context) {
    const { api, screen, args, flags, world } = context;
    mustSuitLoad(flags, true);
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
    const addon = await findDatabase(context, ENGINES.postgresql, args.addon);
    const loss = flags['keep-others']
      ? "overwrites the dump's tables"
      : flags.reset
        ? 'drops everything'
        : 'overwrites the data';
    await confirm(world, [addon.app.name, addon.name], flags.confirm, `This ${loss} in ${addon.name}`);
    const into = { app: addon.app.id, name: addon.id };
    const { trash } = loadFields(flags);
    const restore = (others: Others): Promise<Warned> =>
      screen.progress(`Restoring ${screen.paintErr.cyan(addon.name)}`, async (): Promise<Warned> => {
        if ('id' in found)
          return api.post(
            `${copyPath(found)}/restore`,
            { into, ...loadFields(flags) },
            { timeoutMs: DUMP_MS },
          );
        // A separate endpoint, so an agent that cannot reset rejects the request.
        const target = others === 'drop' ? (`/kith/addons/${addon.id}/data` as const) : dumpPath(addon);
        const query = new URLSearchParams({
          ...(others === 'keep' && { reset: 'false' }),
          ...(!trash && { trash: 'false' }),
        });
        const file = { source: () => createReadStream(path), bytes: found.size };
        return JSON.parse(
          await api.upload(query.size === 0 ? target : `${target}?${query.toString()}`, file, DUMP_MS),
        );
      });
    const { warnings = [] } = await restore(
      flags.reset ? 'drop' : flags['keep-others'] ? 'keep' : 'ask',
    ).catch(async (error: unknown) => {
      const canAsk = world.stdin.isTTY === true && 'size' in found && found.isFile();
      if (!canAsk || !(error instanceof ApiError) || error.id !== 'confirmation_required') throw error;
      const answer = (await ask(world, `${error.message}.\nType drop or keep: `)).trim();
      if (answer === 'drop' || answer === 'keep') return restore(answer);
      throw new CliError(`Expected drop or keep, got "${answer}". Nothing was changed`);
    });
    for (const warning of warnings) screen.warn(warning);
    if (screen.isJson) screen.json(addon);
  },
});
