import { siteOfTarget, parseAppAndName } from '../lib/data/backups.ts';
import type { Client } from '../lib/api/client.ts';
import { orAbsent } from '../lib/api/or-absent.ts';
import { ApiError, UsageError } from '../lib/line/cli-error.ts';
import { confirmFlag, defineCommand } from '../lib/line/command.ts';
import { confirm } from '../lib/line/confirm.ts';
import { COPY_MS, volumesPath, whileRestoring } from '../lib/data/volumes.ts';
import { copyPath, FILES_FLAG, type ListedCopy, PATH_FLAG, wrongCopy } from '../lib/data/copies.ts';
import { restoreFolder } from '../lib/data/folders.ts';
import { restoreTrashed } from '../lib/data/addon-trash.ts';
import type { Context } from '../lib/line/context.ts';
import {
  describeRestore,
  findAnyCopy,
  isOther,
  mustTakeOnly,
  restoreOther,
} from '../lib/data/other-copies.ts';
import { LOAD_FLAGS, loadFields, mustKnowTables, mustSuitLoad } from '../lib/data/databases/load-flags.ts';
import { untilTrashed } from '../lib/data/ended-data.ts';
import { serverKind } from '../../src/lib/databases/engines.ts';

export default defineCommand({
  args: { backup: { is: 'required', summary: 'id from `kith backups`, or site:NAME with --deleted' } },
  flags: {
    into: { value: 'APP/NAME', summary: 'database or volume to overwrite (default: the original)' },
    path: PATH_FLAG,
    folder: { value: 'NAME', summary: 'add the missing files of this host folder' },
    overwrite: { kind: 'boolean', summary: 'with --folder, also replace the files in --path' },
    ...LOAD_FLAGS,
    files: FILES_FLAG,
    app: { short: 'a', value: 'APP', summary: 'app that gets a destroyed or kept database' },
    database: { value: 'NAME', summary: "database to take from a server's kept data" },
    as: { value: 'NAME', summary: "new name for an app, or for an add-on's config var" },
    deleted: { kind: 'boolean', summary: 'bring back the deleted backups that a backup site still keeps' },
    confirm: confirmFlag('NAME', 'name of the database or volume, to confirm'),
  },
  details:
    'The backup is fetched and verified first, so a damaged one changes nothing. A database gets exactly the tables of its backup. What a restore replaces stays in the trash for a week. A host with Kith 0.24.0 or older saves no database there. A MySQL, MariaDB or PostgreSQL image in another app gets the backup of a volume as SQL, and keeps its passwords. A destroyed app, volume or add-on is created again. The data of an ended dyno gets a new volume, which is mounted. A kept database is loaded into a new add-on. From a backup of the cluster, --into restores one volume, but not a single database, and --folder restores a host folder. That deletes nothing, and keeps no copy of what --overwrite replaces. If the host with the data is dead, use `kith volumes:recover`.',
  examples: [
    'kith backups:restore k3xq7m2a',
    'kith backups:restore k3xq7m2a --path photos/2026',
    'kith backups:restore k3xq7m2a --into staging/DATABASE',
    'kith backups:restore k3xq7m2a --folder photos',
    'kith backups:restore site:mum --deleted',
  ],
  async run(context) {
    const { api, screen, args, flags, world } = context;
    mustSuitLoad(flags, flags.folder === undefined && !flags.overwrite && !flags.deleted);
    if (flags.folder !== undefined || flags.overwrite) return restoreFolder(context, args.backup, flags);
    const site = siteOfTarget(args.backup);
    if (site !== undefined || flags.deleted) {
      if (site === undefined || !flags.deleted || flags.reset || (flags.into ?? flags.path) !== undefined)
        throw new UsageError(
          'Expected either the id of a backup, or only site:NAME --deleted',
          'See `kith backups`',
        );
      return undelete({ api, screen }, site);
    }
    const into = flags.into === undefined ? null : parseAppAndName('--into', flags.into);
    const owner = into?.app ?? flags.app;
    if (owner !== undefined) await untilTrashed(context.forApp(owner), args.backup);
    const backup = await findAnyCopy(api, args.backup);
    const isDump = isOther(backup) ? backup.kind === 'dump' : backup.type === 'database';
    // These come out of a server's volume as SQL.
    const hasTables = flags.table.length > 0 && !isOther(backup) && !isDump;
    mustSuitLoad(
      flags,
      hasTables ||
        (isDump && (backup.kind !== 'trash' || into !== null)) ||
        (into !== null && !isOther(backup) && !flags['keep-others']),
    );
    await mustKnowTables(api, flags);
    if (isOther(backup)) return restoreOther(context, backup, flags);
    const { path } = flags;
    const url = `${copyPath(backup)}/restore` as const;
    if (backup.kind === 'trash' && into === null && path === undefined)
      return restoreTrashed({ api, screen, world }, backup.id, flags);
    mustTakeOnly(
      backup.id,
      flags,
      flags.app === backup.app?.name ? ['into', 'path', 'app'] : ['into', 'path'],
    );
    if (backup.kind === 'follower' || backup.kind === 'history' || (backup.kind === 'live' && into === null))
      throw wrongCopy(backup, 'a backup');
    const app = into?.app ?? backup.app?.name;
    if (app === undefined) {
      throw new UsageError(
        `${backup.id} is a backup of the whole cluster`,
        'Restore one volume with --into APP/VOLUME, a host folder with --folder NAME, or everything on a new host with `kith cluster:restore FILE`',
      );
    }
    if (into !== null && backup.type !== 'database') await mustNotBeAddon(api, backup, into);
    const part = path ?? (flags.table.join(', ') || undefined);
    const what = `${part === undefined ? '' : `${part} in `}${flags.into ?? backup.subject}`;
    const name = into?.name ?? backup.subject_name ?? app;
    await confirm(
      world,
      [name, app],
      flags.confirm,
      describeRestore(what, backup.created_at ?? backup.id, part !== undefined),
    );
    const { warnings = [] } = await screen.progress(`Restoring ${what}`, (update) =>
      whileRestoring(api, app, update, () =>
        api.post(
          url,
          { into, path, ...loadFields(flags), ...(flags.files && { files: true }) },
          { timeoutMs: COPY_MS },
        ),
      ),
    );
    for (const warning of warnings) screen.warn(warning);
    if (screen.isJson) screen.json(backup);
  },
});

async function undelete({ api, screen }: Pick<Context, 'api' | 'screen'>, site: string): Promise<void> {
  const result = await screen.progress(`Bringing back deleted backups at ${site}`, () =>
    api.post(`/kith/backup-sites/${encodeURIComponent(site)}/undelete`, undefined, { timeoutMs: COPY_MS }),
  );
  if (screen.isJson) return screen.json(result);
  screen.line(
    `Files put back: ${result.files}. Backups that \`kith backups\` lists again: ${result.backups}`,
  );
  if (result.backups > 0) screen.line("A schedule's next backup deletes those beyond its --keep again.");
}

/** A backup of files fits only a volume. The error has the status and id that the agent would give. */
async function mustNotBeAddon(
  api: Client,
  { id, type, subject }: ListedCopy,
  { app, name }: { readonly app: string; readonly name: string },
): Promise<void> {
  // If the volumes cannot be listed, the restore itself decides.
  const volumes = await api.get(volumesPath(app)).catch(() => null);
  if (volumes === null || volumes.some((each) => [each.id, each.name].includes(name))) return;
  const addon = await orAbsent(
    api.get(`/apps/${encodeURIComponent(app)}/addons/${encodeURIComponent(name)}`),
  );
  if (addon === null) return;
  const kind = serverKind(addon.addon_service.name);
  throw new ApiError(
    404,
    'not_found',
    `Cannot restore a single database from ${id}: it is a copy of ${subject}`,
    type === 'cluster' && kind?.hasDumpBackups === true
      ? `Choose a backup of the database from \`kith backups -a ${app}\`. If there is none, run \`kith backups:download ${id} -o cluster.tar.age\`. On a spare host, run \`kith cluster:restore cluster.tar.age --rehearsal\` and \`kith ${kind.topic}:backups:download ${name} -o rows.${kind.dumpEnding} -a ${app}\`. Then run \`kith ${kind.topic}:backups:restore rows.${kind.dumpEnding} ${name} -a ${app}\` here`
      : 'Choose another backup from `kith backups`, or restore a whole volume with --into APP/VOLUME',
  );
}
