/* Restore points, the trash and kept data: the copies that are not backups. */
import type { OtherCopiesResource, OtherCopyResource } from '../../../src/api/data/other-copy-types.ts';
import type { Client } from '../api/client.ts';
import { loadFields, type LoadFlags } from './databases/load-flags.ts';
import { openKept } from './databases/open-kept.ts';
import { CliError, NoAppError, UsageError } from '../line/cli-error.ts';
import { confirm } from '../line/confirm.ts';
import type { Context } from '../line/context.ts';
import { rollBack } from '../deploys/updates/roll-back.ts';
import { listTrash, restoreTrashed } from './addon-trash.ts';
import { parseAppAndName } from './backups.ts';
import { findBackup, type ListedCopy } from './copies.ts';
import { COPY_MS, volumesPath } from './volumes.ts';
import { restoreApp } from './app-trash.ts';
import type { VolumeResource } from '../../../src/api/data/volume.ts';
import { noteNewVolumes } from './keep-data.ts';

type Option = 'into' | 'path' | 'app' | 'as' | 'database';
export type RestoreFlags = Readonly<Record<Option | 'confirm', string | undefined>> &
  LoadFlags & { readonly files?: boolean };

export function readOthers(api: Client, id?: string): Promise<OtherCopiesResource> {
  return api.get(`/kith/copies/others?${id === undefined ? '' : `id=${encodeURIComponent(id)}`}`);
}

/** Also takes the name of a destroyed add-on. */
export async function findAnyCopy(api: Client, id: string): Promise<ListedCopy | OtherCopyResource> {
  const backup = await findBackup(api, id);
  if (backup !== undefined) return backup;
  const others = await readOthers(api, id);
  if (others.copies[0] !== undefined) return others.copies[0];
  const addon = (await listTrash(api)).find(({ name }) => name === id);
  if (addon !== undefined) return findAnyCopy(api, addon.bytes === null ? addon.id : addon.id.slice(0, 8));
  const silent = others.silent_peers.join(', ');
  const why = silent && `. These hosts did not answer: ${silent}`;
  throw new CliError(`Couldn't find the backup "${id}"`, { hint: `See \`kith backups\`${why}` });
}

export function isOther(copy: ListedCopy | OtherCopyResource): copy is OtherCopyResource {
  return 'summary' in copy;
}

/** A flag that a restore ignored would let it overwrite more than the user meant. */
export function mustTakeOnly(id: string, flags: RestoreFlags, allowed: readonly Option[]): void {
  const all: readonly Option[] = ['into', 'path', 'app', 'as', 'database'];
  const extra = all.find((name) => flags[name] !== undefined && !allowed.includes(name));
  if (extra === undefined) return;
  throw new UsageError(
    `Cannot restore ${id} with --${extra}`,
    allowed.length === 0
      ? 'It comes back as a whole. `kith backups` also lists its parts'
      : `It takes ${allowed.map((name) => `--${name}`).join(', ')}`,
  );
}

export async function restoreOther(
  context: Context,
  copy: OtherCopyResource,
  flags: RestoreFlags,
): Promise<void> {
  const { id, kind, apps } = copy;
  if (kind === 'stuck') return restoreTrashed(context, id, flags);
  if (copy.engine !== null && flags.into === undefined) {
    mustTakeOnly(id, flags, ['app', 'database', 'as']);
    await mustNameClient(context, copy);
    return openKept(context, id, flags.database, flags.as);
  }
  const rest = apps.some(({ name }) => name === flags.app) ? { ...flags, app: undefined } : flags;
  if (kind === 'app') {
    mustTakeOnly(id, rest, ['as']);
    return restoreApp(context, copy.subject, flags.as, apps[0]?.id);
  }
  mustTakeOnly(id, rest, kind === 'point' ? [] : ['into', 'path']);
  if (copy.dyno !== undefined && flags.into === undefined) return intoNewVolumes(context, copy, flags.path);
  if (kind !== 'point') return overwrite(context, copy, flags);
  const wish = { to: id, data: 'restore', backsUp: true, confirmed: flags.confirm } as const;
  return rollBack(context.forApp(apps[0]?.name ?? ''), wish);
}

/** The app that runs a server has no database on it. */
async function mustNameClient(context: Context, { id, apps }: OtherCopyResource): Promise<void> {
  const named = await context
    .app()
    .catch((error: unknown) => (error instanceof NoAppError ? null : Promise.reject(error)));
  if (named !== null && apps.every(({ name, destroyed }) => destroyed || name !== named)) return;
  throw new UsageError(
    `${id} is a copy of a database server, which comes back one database at a time`,
    `Name an app that uses the server: \`kith backups:restore ${id} --app APP\`. It gets its data in a new add-on`,
  );
}

/** @param isPart single files or folders, which may be missing now */
export function describeRestore(what: string, time: string, isPart: boolean): string {
  return isPart
    ? `This brings back ${what} from ${time}. Anything that it replaces goes to the trash`
    : `This overwrites ${what} with data from ${time}`;
}

/** It overwrites nothing, so it needs no confirmation. */
async function intoNewVolumes(
  { api, screen }: Context,
  copy: OtherCopyResource,
  path: string | undefined,
): Promise<void> {
  const app = copy.apps[0]?.name ?? '';
  const list = (): Promise<readonly VolumeResource[]> => api.get(volumesPath(app)).catch(() => []);
  const before = await list();
  const { warnings = [] } = await screen.progress(
    `Restoring the data of ${copy.dyno} of ${screen.app(app)}`,
    () => api.post(`/kith/copies/${copy.id}/restore`, { path }, { timeoutMs: COPY_MS }),
  );
  for (const warning of warnings) screen.warn(warning);
  if (screen.isJson) return screen.json(copy);
  noteNewVolumes(
    screen,
    (await list()).filter(({ id }) => before.every((old) => old.id !== id)),
  );
}

async function overwrite(
  { api, screen, world }: Context,
  copy: OtherCopyResource,
  flags: RestoreFlags,
): Promise<void> {
  const { id, created_at: at } = copy;
  const paths = copy.dyno === undefined ? copy.paths : null;
  const { path } = flags;
  const into = flags.into === undefined ? null : parseAppAndName('--into', flags.into);
  const { app, name } = into ?? { app: copy.apps[0]?.name ?? id, name: copy.name ?? id };
  const part =
    path ?? (paths?.length === 1 ? JSON.stringify(paths[0]) : paths && `${paths.length || 'some'} files`);
  const what = `${part === null ? '' : `${part} in `}${flags.into ?? copy.subject}`;
  // Otherwise the agent refuses, and says why.
  if (copy.kind === 'dump' || copy.source !== null)
    await confirm(world, [name, app], flags.confirm, describeRestore(what, at ?? id, part !== null));
  const isOwn = into === null && copy.source !== null && copy.apps[0]?.destroyed === false;
  if (isOwn && !(await api.get(volumesPath(app))).some((volume) => volume.name === name)) {
    await screen.progress(`Creating volume ${name}`, () =>
      api.post(volumesPath(app), { name, peer: copy.host }),
    );
    screen.note('It is not mounted yet. See `kith help volumes:mount`');
  }
  const { warnings = [] } = await screen.progress(`Restoring ${what}`, () =>
    api.post(
      `/kith/copies/${id}/restore`,
      {
        into,
        path,
        ...(copy.kind === 'dump' && loadFields(flags)),
        ...(flags.files === true && { files: true }),
      },
      { timeoutMs: COPY_MS },
    ),
  );
  for (const warning of warnings) screen.warn(warning);
  if (screen.isJson) screen.json(copy);
}
