import type { Warned } from '../../src/api/data/volume.ts';
import { confirmFlag, defineCommand } from '../lib/line/command.ts';
import { confirm } from '../lib/line/confirm.ts';
import { COPY_MS, volumesPath, whileTold } from '../lib/data/volumes.ts';
import { copyPath, FILES_FLAG, PATH_FLAG } from '../lib/data/copies.ts';
import { findBackup } from '../lib/data/backup-file.ts';
import { findAnyCopy } from '../lib/data/other-copies.ts';

export default defineCommand({
  ofApp: true,
  args: {
    name: { is: 'required', summary: 'name or id' },
    file: { is: 'required', summary: 'a .tar, .tar.gz or .tar.zst, also sealed as .age' },
  },
  flags: {
    path: PATH_FLAG,
    files: FILES_FLAG,
    confirm: confirmFlag('NAME', 'volume name, to confirm'),
  },
  details:
    "Unpacks the archive, then stops the dynos that mount the volume and restarts them with the restored files. The volume's previous contents are kept for a week in the trash on its host. A running MySQL, MariaDB or PostgreSQL image gets the archive's databases as SQL instead, if their passwords differ from its own. For a backup that `kith backups` lists, use `kith backups:restore`.",
  examples: ['kith volumes:restore data data-monday.tar.zst'],
  async run(context) {
    const { api, screen, args, flags, world } = context;
    const app = await context.app();
    const path = volumesPath(app, args.name);
    const source = await findBackup(context, args.file);
    const { id, name } = await api.get(path);
    await confirm(
      world,
      name,
      flags.confirm,
      `This replaces ${flags.path ?? 'all files'} in the volume ${name} of ⬢ ${app}`,
    );
    const restore = async (): Promise<Warned> => {
      const patience = { timeoutMs: COPY_MS };
      if (!('id' in source)) {
        const route =
          flags.path === undefined
            ? (`restore${flags.files ? '?files=true' : ''}` as const)
            : (`files?path=${encodeURIComponent(flags.path)}` as const);
        const answer = await api.upload(`${path}/${route}`, source, COPY_MS);
        return JSON.parse(answer) as Warned;
      }
      if (flags.path === undefined)
        return api.post(
          `${path}/restore`,
          { backup: source.id, ...(flags.files && { files: true }) },
          patience,
        );
      return api.post(
        `${copyPath(await findAnyCopy(api, source.id))}/restore`,
        { into: { app, name: id }, path: flags.path },
        patience,
      );
    };
    const { warnings = [] } = await screen.progress(
      `Restoring ${screen.paintErr.cyan(name)} of ${screen.app(app)}`,
      (update) => whileTold(api, path, update, restore),
    );
    for (const warning of warnings) screen.warn(warning);
    if (screen.isJson) screen.json(await api.get(path));
  },
});
