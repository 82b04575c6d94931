import { parseAppAndName } from '../lib/data/backups.ts';
import { UsageError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';
import { confirm } from '../lib/line/confirm.ts';
import { COPY_MS } from '../lib/data/volumes.ts';
import { copyPath, findCopy, PATH_FLAG, wrongCopy } from '../lib/data/copies.ts';
import { restoreTrashed } from '../lib/data/addon-trash.ts';

export default defineCommand({
  args: { backup: { is: 'required', summary: 'id from `kith backups`' } },
  flags: {
    into: {
      kind: 'string',
      value: 'APP/NAME',
      summary: 'database or volume to overwrite (default: the original)',
    },
    path: PATH_FLAG,
    reset: { kind: 'boolean', summary: 'also drop tables and other objects that the backup lacks' },
    confirm: {
      kind: 'string',
      short: 'c',
      value: 'NAME',
      summary: 'name of the database or volume, to confirm',
    },
  },
  details:
    'The backup is fetched and verified first, so a damaged one changes nothing. Replaced files stay in the trash on their host for a week. A destroyed add-on is created again. From a backup of the cluster, --into restores one volume. If the host with the data is dead, use `kith volumes:recover`.',
  examples: [
    'kith backups:restore k3xq7m2a',
    'kith backups:restore k3xq7m2a --path photos/2026',
    'kith backups:restore k3xq7m2a --into staging/DATABASE',
  ],
  async run({ api, screen, args, flags, world }) {
    const into = flags.into === undefined ? null : parseAppAndName('--into', flags.into);
    const backup = await findCopy(api, args.backup);
    const { path, reset } = flags;
    const url = `${copyPath(backup, path !== undefined)}/restore` as const;
    if (backup.kind === 'trash' && into === null && path === undefined)
      return restoreTrashed({ api, screen, world }, backup.id, flags);
    if (backup.kind === 'follower' || backup.kind === 'history' || (backup.kind === 'live' && into === null))
      throw wrongCopy(backup, 'a backup');
    const app = into?.app ?? backup.app?.name;
    if (app === undefined) {
      throw new UsageError(
        `${backup.id} is a backup of the whole cluster`,
        'Restore one volume with --into APP/VOLUME, or everything on a new host with `kith cluster:restore FILE`',
      );
    }
    const what = `${path === undefined ? '' : `${path} in `}${flags.into ?? backup.subject}`;
    // The API gives the name only in the subject: "volume data of blog".
    const name = into?.name ?? backup.subject.split(' ')[1] ?? app;
    await confirm(
      world,
      [name, app],
      flags.confirm,
      `This overwrites ${what} with data from ${backup.created_at}`,
    );
    await screen.progress(`Restoring ${what}`, () =>
      api.post(url, { into, reset, path }, { timeoutMs: COPY_MS }),
    );
    if (screen.isJson) screen.json(backup);
  },
});
