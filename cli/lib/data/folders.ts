import type { FolderResource } from '../../../src/api/data/folder.ts';
import { restoreFailure, restoreProgress, restoreSummary } from '../../../src/api/data/folder-words.ts';
import { stateText } from '../../../src/lib/reports/folder-state-text.ts';
import { visibleText } from '../../../src/lib/text/visible-text.ts';
import type { Context } from '../line/context.ts';
import type { Screen } from '../print/screen.ts';
import { CliError, UsageError } from '../line/cli-error.ts';
import { confirm } from '../line/confirm.ts';
import { formatDate } from '../print/time.ts';
import { COPY_MS } from './volumes.ts';

export type NewFolder = { readonly name: string; readonly path: string; readonly peers: readonly string[] };

type RestoreFlags = Readonly<Record<'overwrite' | 'reset' | 'deleted', boolean>> &
  Readonly<Record<'folder' | 'path' | 'into' | 'app' | 'database' | 'as' | 'confirm', string | undefined>>;

/** The hosts may have to wake their disks. */
const CHECK_MS = 90_000;
const PROGRESS_MS = 2_000;

export async function addFolder(
  { api, screen }: Pick<Context, 'api' | 'screen'>,
  folder: NewFolder,
): Promise<FolderResource> {
  const added = await api.post('/kith/folders', folder);
  for (const warning of added.warnings ?? []) screen.warn(warning);
  return added;
}

/** A restore outlasts the command that began it. Only admins may ask, and a silent host must not hold up the list. */
export async function printRunningRestores(
  { api, screen }: Pick<Context, 'api' | 'screen'>,
  folders: readonly FolderResource[],
): Promise<void> {
  const lineOf = async ({ name }: FolderResource): Promise<string | null> => {
    const progress = await api
      .get(`/kith/folders/${encodeURIComponent(name)}/restore`, { timeoutMs: PROGRESS_MS })
      .catch(() => null);
    return progress?.running === true ? `Restoring ${name}: ${restoreProgress(progress)}` : null;
  };
  for (const line of await Promise.all(folders.filter(({ last_backup: last }) => last != null).map(lineOf)))
    if (line !== null) screen.note(line);
}

export async function setFolderBackups(
  { api, screen }: Pick<Context, 'api' | 'screen'>,
  name: string,
  backups: boolean,
): Promise<FolderResource> {
  const changed = await api.patch(
    `/kith/folders/${encodeURIComponent(name)}`,
    { backups },
    { timeoutMs: CHECK_MS },
  );
  for (const warning of changed.warnings ?? []) screen.warn(warning);
  return changed;
}

export async function forgetMount(
  { api, screen }: Pick<Context, 'api' | 'screen'>,
  name: string,
  path: string,
): Promise<FolderResource> {
  const changed = await api.post(`/kith/folders/${encodeURIComponent(name)}/forgotten-mounts`, { path });
  for (const warning of changed.warnings ?? []) screen.warn(warning);
  return changed;
}

export async function restoreFolder(
  { api, screen, world }: Pick<Context, 'api' | 'screen' | 'world'>,
  backup: string,
  flags: RestoreFlags,
): Promise<void> {
  const { folder, path, overwrite } = flags;
  if (folder === undefined || (overwrite && path === undefined))
    throw new UsageError(
      '--overwrite needs --folder and --path',
      'Name the files to replace: --folder photos --path 2026/may',
    );
  if (flags.reset || flags.deleted || (flags.into ?? flags.app ?? flags.database ?? flags.as) !== undefined)
    throw new UsageError('--folder goes only with --path and --overwrite', 'See `kith help backups:restore`');
  if (overwrite)
    await confirm(
      world,
      [folder],
      flags.confirm,
      `This replaces the files in ${path} of the host folder ${folder} with those of backup ${backup}. Kith keeps no copy of the present ones`,
    );
  const url = `/kith/folders/${encodeURIComponent(folder)}/restore` as const;
  const done = await screen.progress(
    `Restoring ${path === undefined ? '' : `${path} in `}the host folder ${folder}`,
    async (update) => {
      const over = { isOver: false };
      const show = async (): Promise<void> => {
        const progress = await api.get(url, { timeoutMs: PROGRESS_MS });
        if (progress.running && !over.isOver) update(restoreProgress(progress));
      };
      // The restore itself reports a host that does not answer.
      using _ = setInterval(() => void show().catch(() => undefined), PROGRESS_MS);
      return await api
        .post(url, { backup, path, overwrite }, { timeoutMs: COPY_MS })
        .finally(() => (over.isOver = true));
    },
    (result) => (restoreFailure(result) === null ? 'done' : 'incomplete'),
  );
  for (const warning of done.warnings) screen.warn(warning);
  if (screen.isJson) screen.json(done);
  else screen.line(restoreSummary(done));
  const failure = restoreFailure(done);
  if (failure !== null)
    throw new CliError(failure, {
      hint: `To get one of them, run \`kith backups:download ${backup} --folder ${folder} --path PATH -o FILE\``,
    });
  if (!screen.isJson && !overwrite && path !== undefined && done.added === 0 && done.warnings.length === 0)
    screen.note('To replace the files that are there, add --overwrite');
}

export function printFolders(screen: Screen, folders: readonly FolderResource[]): void {
  const rows = folders.flatMap(({ name, hosts, apps, backups, last_backup: last }) => {
    const saved = !backups
      ? 'off'
      : last == null
        ? 'none yet'
        : `${formatDate(new Date(last.created_at))} (${last.id})`;
    const users = apps.map((app) => app.name).join(', ');
    if (hosts.length === 0) return [[name, 'none', '', '', '', users, saved]];
    return hosts.map(({ peer, path, file_system, mount_point, state }) => [
      name,
      peer.name,
      path,
      `${file_system} at ${mount_point}`,
      stateText(state).replace(/^is /, ''),
      users,
      saved,
    ]);
  });
  screen.table(['Folder', 'Host', 'Path', 'On', 'State', 'Apps', 'Backup'], rows);
  for (const { name, add_command: command, missing_mounts: missing = [] } of folders) {
    if (command !== undefined) screen.warn(`${name} has no host. Mount its disk, then run \`${command}\``);
    for (const path of missing)
      screen.warn(`The last backup of ${name} lacks the mount "${visibleText(path)}". See \`kith doctor\``);
  }
}
