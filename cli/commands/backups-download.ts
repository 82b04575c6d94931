import { saveBackup, outputFile, parseAppAndName } from '../lib/data/backups.ts';
import { defineCommand } from '../lib/line/command.ts';
import { copyPath, findCopy, PATH_FLAG } from '../lib/data/copies.ts';
import { UsageError } from '../lib/line/cli-error.ts';

export default defineCommand({
  args: {
    backup: { is: 'required', summary: 'id from `kith backups`' },
    file: { is: 'optional', summary: 'the same as --output' },
  },
  flags: {
    output: { short: 'o', value: 'FILE', summary: 'file to write' },
    path: PATH_FLAG,
    volume: { value: 'APP/NAME', summary: 'only this volume of a backup of the cluster' },
  },
  details:
    'A volume or folder comes as a .tar.zst, also from restic or a live copy. A single file comes as it is. A sealed backup stays sealed unless you download only a part: open it with `kith cluster:restore FILE` or `age -d`.',
  examples: [
    'kith backups:download k3xq7m2a -o data.tar.zst.age',
    'kith backups:download k3xq7m2a --path photos/cat.jpg -o cat.jpg',
  ],
  async run(context) {
    const { api, args, flags } = context;
    const file = outputFile(flags.output, args.file);
    if (file === undefined) throw new UsageError('No file specified', 'Add -o FILE');
    const volume = flags.volume === undefined ? null : parseAppAndName('--volume', flags.volume);
    const query = new URLSearchParams({
      ...(volume && { app: volume.app, volume: volume.name }),
      ...(flags.path !== undefined && { path: flags.path }),
    }).toString();
    const path = copyPath(await findCopy(api, args.backup), query !== '');
    await saveBackup(context, `${path}/file${query && `?${query}`}`, file);
  },
});
