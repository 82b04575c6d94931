import { mkdir } from 'node:fs/promises';
import { resolve } from 'node:path';
import { encodeRaw, rawOf } from '../../src/api/files/raw-path.ts';
import { fetchBackup, saveBackup, parseAppAndName } from '../lib/data/backups.ts';
import { defineCommand } from '../lib/line/command.ts';
import { copyPath, PATH_FLAG } from '../lib/data/copies.ts';
import { CliError, UsageError } from '../lib/line/cli-error.ts';
import { findAnyCopy } from '../lib/data/other-copies.ts';
import type { Context } from '../lib/line/context.ts';
import { fileError } from '../lib/line/file-error.ts';
import { localPath } from '../lib/local-name.ts';

export default defineCommand({
  args: {
    backup: { is: 'required', summary: 'id from `kith backups`' },
    file: { is: 'optional', sameAs: 'output', summary: 'the same as --output' },
  },
  flags: {
    output: { short: 'o', value: 'FILE', summary: 'file to write' },
    path: PATH_FLAG,
    volume: { value: 'APP/NAME', summary: 'only this volume of a backup of the cluster' },
    folder: { value: 'NAME', summary: 'only this host folder of a backup of the cluster' },
    sql: { kind: 'boolean', summary: "the databases in a server's volume as SQL, without accounts" },
    database: { value: 'NAME', summary: 'with --sql, only this database' },
  },
  details:
    'A volume or folder comes as a .tar.zst, also from restic or a live copy. A single file comes as it is. A restore point or a destroyed app comes as a folder with its volumes and databases. A sealed backup stays sealed unless you download only a part: open it with `kith cluster:restore FILE` or `age -d`.',
  examples: [
    'kith backups:download k3xq7m2a -o data.tar.zst.age',
    'kith backups:download k3xq7m2a --sql -o shop.sql',
    'kith backups:download k3xq7m2a --path photos/cat.jpg -o cat.jpg',
  ],
  async run(context) {
    const { api, args, flags } = context;
    const file = flags.output ?? args.file;
    if (file === undefined) throw new UsageError('No file specified', 'Add -o FILE');
    if (flags.sql && (flags.path ?? flags.folder) !== undefined)
      throw new UsageError('Cannot combine --sql with --path or --folder');
    if (!flags.sql && flags.database !== undefined) throw new UsageError('--database needs --sql');
    if (flags.folder !== undefined) {
      if (flags.volume !== undefined)
        throw new UsageError('Expected either --volume or --folder', 'Download them one after the other');
      const source = encodeURIComponent(`backup.${args.backup.toLowerCase()}.folder.${flags.folder}`);
      return saveBackup(
        context,
        `/kith/file-sources/${source}/content?path=${encodeRaw(rawOf(flags.path ?? ''))}`,
        file,
      );
    }
    const volume = flags.volume === undefined ? null : parseAppAndName('--volume', flags.volume);
    const query = new URLSearchParams({
      ...(volume && { app: volume.app, volume: volume.name }),
      ...(flags.path !== undefined && { path: flags.path }),
      ...(flags.database !== undefined && { database: flags.database }),
    }).toString();
    const copy = await findAnyCopy(api, args.backup);
    if (copy.kind === 'point' || copy.kind === 'app' || copy.kind === 'stuck') {
      if (copy.parts.length === 0)
        throw new CliError(`${copy.id} has no volume or database to download`, {
          hint: 'See `kith backups`',
        });
      if (query === '' && !flags.sql) return saveParts(context, copy.parts, file);
      throw new UsageError(
        flags.sql
          ? `Cannot download all of ${copy.id} as SQL`
          : `Cannot choose a path or volume in ${copy.id}`,
        `Name one of its parts: ${copy.parts.join(', ')}`,
      );
    }
    const path = flags.sql ? `/kith/copies/${copy.id}/sql` : `${copyPath(copy)}/file`;
    await saveBackup(context, `${path}${query && `?${query}`}`, file);
  },
});

async function saveParts(context: Context, ids: readonly string[], output: string): Promise<void> {
  const path = resolve(context.world.cwd, output);
  await mkdir(path, { recursive: true, mode: 0o700 }).catch((error: unknown) =>
    Promise.reject(fileError(path, error)),
  );
  let bytes = 0;
  for (const [at, id] of ids.entries()) {
    const part = await findAnyCopy(context.api, id);
    const ofDump = 'dump_ending' in part && part.dump_ending === 'sql' ? 'sql' : 'dump';
    const type = part.kind === 'dump' || part.kind === 'trash' ? ofDump : 'tar.zst';
    // A site must not choose a local file.
    const stem = context.site === null ? `${part.subject}-${id}` : `part-${at + 1}`;
    if (context.site !== null) context.screen.note(`${stem} is ${part.subject}`);
    const name = `${stem}.${type}${'sealed' in part && part.sealed ? '.age' : ''}`;
    const hint = `Download this part alone: kith backups:download ${id} -o FILE`;
    const file = localPath(path, name.replaceAll(/[^\w.-]/g, '-'), hint);
    bytes += (await fetchBackup(context, `/kith/copies/${id}/file`, file)).bytes;
  }
  if (context.screen.isJson) context.screen.json({ path, bytes });
}
