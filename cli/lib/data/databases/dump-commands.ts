import { posix } from 'node:path';
import type { CopyResource } from '../../../../src/api/data/copy.ts';
import type { Warned } from '../../../../src/api/data/volume.ts';
import type { ServerKind } from '../../../../src/lib/databases/engines.ts';
import type { Client } from '../../api/client.ts';
import { hideFromGit } from '../../deploys/hide-from-git.ts';
import { ApiError, CliError, UsageError } from '../../line/cli-error.ts';
import { confirmFlag, defineCommand, type Command } from '../../line/command.ts';
import { ask, confirm } from '../../line/confirm.ts';
import type { Context } from '../../line/context.ts';
import { localPath } from '../../local-name.ts';
import { findBackup, type BackupFile } from '../backup-file.ts';
import { saveNewBackup } from '../backups.ts';
import { copyPath, wrongCopy } from '../copies.ts';
import { DUMP_MS, dumpPath, findPlace, type DatabasePlace } from './databases.ts';
import { dumpNameAtSite } from './dump-name.ts';
import { LOAD_FLAGS, loadFields, mustKnowTables, mustSuitLoad, type LoadFlags } from './load-flags.ts';

/** What differs between the engines' restores. */
type Restoring = {
  /** For the help. */
  readonly files: string;
  readonly details: string;
  /** Rejects an unsuitable file before anything is asked or sent. */
  readonly check: (file: BackupFile, place: DatabasePlace, flags: LoadFlags) => Promise<void>;
};

type Flags = LoadFlags & { readonly database: string | undefined };

const PLACE_ARG = { is: 'optional', summary: 'add-on name, attachment name or process type' } as const;
const DATABASE_FLAG = { value: 'NAME', summary: "one of several databases in an image's server" } as const;

/** Defines `pg:backups:download` and its twin. */
export function downloadCommand(kind: ServerKind, details: string): Command {
  return defineCommand({
    ofApp: true,
    args: { addon: PLACE_ARG },
    flags: {
      output: { short: 'o', value: 'FILE', summary: `file to write (default: NAME.${kind.dumpEnding})` },
      database: DATABASE_FLAG,
    },
    details: `${details} The file is not encrypted.`,
    examples: [`kith ${kind.topic}:backups:download -a blog -o monday.${kind.dumpEnding}`],
    async run(context) {
      const { api, screen, args, flags, world } = context;
      const place = await findPlace(context, kind, args.addon);
      const query = queryOf(place, flags.database);
      const stem =
        place.tag === 'addon' && context.site !== null
          ? dumpNameAtSite(place.addon, args.addon, kind.provider)
          : nameOf(place);
      const name = `${posix.basename(stem)}.${place.tag === 'addon' ? kind.dumpEnding : 'sql'}`;
      const file =
        flags.output ??
        (await hideFromGit(world, localPath(world.cwd, name, 'Choose another name with --output')));
      await saveNewBackup(context, file, `Dumping ${screen.paintErr.cyan(nameOf(place))}`, () =>
        api.stream(withQuery(pathOf(place), query), { timeoutMs: DUMP_MS }),
      );
    },
  });
}

/** Defines `pg:backups:restore` and its twin. */
export function restoreCommand(kind: ServerKind, { files, details, check }: Restoring): Command {
  return defineCommand({
    ofApp: true,
    args: { file: { is: 'required', summary: `${files}, or an id from \`kith backups\`` }, addon: PLACE_ARG },
    flags: { ...LOAD_FLAGS, database: DATABASE_FLAG, confirm: confirmFlag('APP', 'app name, to confirm') },
    details: `A dump that Kith made gives exactly its tables. If another file lacks tables that the database has, Kith asks whether to drop them, and a script adds --reset or --keep-others. The replaced data stays in the trash for a week, unless the host has Kith 0.24.0 or older. A .age file needs its passphrase. ${details}`,
    examples: [
      `kith ${kind.topic}:backups:restore monday.${kind.dumpEnding} -a blog`,
      `kith ${kind.topic}:backups:restore k3xq7m2a --table posts -a blog`,
    ],
    async run(context) {
      const { api, screen, args, flags, world } = context;
      mustSuitLoad(flags, true);
      const source = await findSource(context, args.file);
      const place = await findPlace(context, kind, args.addon);
      const query = queryOf(place, flags.database);
      await mustKnowTables(api, flags);
      if ('id' in source) mustSuitPlace(source, place, flags, kind);
      else await check(source, place, flags);
      const names = place.tag === 'addon' ? ([place.addon.app.name, place.addon.name] as const) : place.app;
      await confirm(world, names, flags.confirm, `This ${lossOf(flags)} in ${nameOf(place)}`);
      const only = flags.table.length > 0 ? `only ${flags.table.join(', ')} in ` : '';
      const restore = (how: LoadFlags): Promise<Warned> =>
        screen.progress(`Restoring ${only}${screen.paintErr.cyan(nameOf(place))}`, () =>
          'id' in source ? restoreCopy(api, source, place, how) : upload(api, source, place, how, query),
        );
      const { warnings = [] } = await restore(flags).catch(async (error: unknown) => {
        const canAsk = world.stdin.isTTY === true && 'path' in source && source.isRegular;
        if (!canAsk || !(error instanceof ApiError) || error.id !== 'confirmation_required') throw error;
        const answer = (await ask(world, `${error.message}.\nType drop or keep: `)).trim();
        if (answer === 'drop' || answer === 'keep')
          return restore({ ...flags, reset: answer === 'drop', 'keep-others': answer === 'keep' });
        throw new CliError(`Expected drop or keep, got "${answer}". Nothing was changed`);
      });
      for (const warning of warnings) screen.warn(warning);
      if (screen.isJson) screen.json(place.tag === 'addon' ? place.addon : place.server);
    },
  });
}

async function findSource(
  context: Pick<Context, 'api' | 'world'>,
  name: string,
): Promise<BackupFile | CopyResource> {
  if (/^https?:\/\//.test(name))
    throw new CliError('Expected a local file, got a URL', {
      hint: 'Download the dump first, as with `heroku pg:backups:download`',
    });
  return await findBackup(context, name);
}

/** An add-on's backups are dumps, and those of an image's server are copies of its volume. */
function mustSuitPlace(copy: CopyResource, place: DatabasePlace, flags: Flags, { topic }: ServerKind): void {
  if (place.tag === 'addon') {
    if (copy.type !== 'database') throw wrongCopy(copy, 'a dump');
    return;
  }
  if (
    copy.type === 'volume' &&
    place.server.volume !== null &&
    flags.database === undefined &&
    !flags['keep-others']
  )
    return;
  const download = `kith backups:download ${copy.id}${copy.type === 'database' ? '' : ' --sql'} -o FILE`;
  throw new CliError(`Cannot load ${copy.id} straight into ${place.app}`, {
    hint: `Run \`${download}\`, and then \`kith ${topic}:backups:restore FILE -a ${place.app}\``,
  });
}

function lossOf(flags: LoadFlags): string {
  if (flags.table.length > 0) return `overwrites ${flags.table.join(', ')}`;
  if (flags['keep-others']) return "overwrites the dump's tables";
  return flags.reset ? 'drops everything' : 'overwrites the data';
}

function restoreCopy(
  api: Client,
  copy: CopyResource,
  place: DatabasePlace,
  flags: LoadFlags,
): Promise<Warned> {
  const into =
    place.tag === 'addon'
      ? { app: place.addon.app.id, name: place.addon.id }
      : { app: place.app, name: place.server.volume?.name ?? '' };
  return api.post(`${copyPath(copy)}/restore`, { into, ...loadFields(flags) }, { timeoutMs: DUMP_MS });
}

async function upload(
  api: Client,
  file: BackupFile,
  place: DatabasePlace,
  flags: LoadFlags,
  given: URLSearchParams,
): Promise<Warned> {
  const query = new URLSearchParams(given);
  if (flags['keep-others']) query.set('reset', 'false');
  if (flags.reset && place.tag === 'image') query.set('reset', 'true');
  if (flags['no-trash']) query.set('trash', 'false');
  for (const table of flags.table) query.append('table', table);
  // A separate endpoint, so an agent that cannot reset rejects the request.
  const target = flags.reset && place.tag === 'addon' ? `/kith/addons/${place.addon.id}/data` : pathOf(place);
  return JSON.parse(await api.upload(withQuery(target, query), file, DUMP_MS)) as Warned;
}

function nameOf(place: DatabasePlace): string {
  return place.tag === 'addon' ? place.addon.name : place.app;
}

function pathOf(place: DatabasePlace): string {
  if (place.tag === 'addon') return dumpPath(place.addon);
  const [app, type] = [place.app, place.server.process_type].map(encodeURIComponent);
  return `/kith/apps/${app}/database-servers/${type}/dump`;
}

function queryOf(place: DatabasePlace, database: string | undefined): URLSearchParams {
  if (database !== undefined && place.tag === 'addon')
    throw new UsageError('An add-on has only one database', 'Leave out --database');
  return new URLSearchParams(database === undefined ? {} : { database });
}

function withQuery(path: string, query: URLSearchParams): string {
  return query.size === 0 ? path : `${path}?${query.toString()}`;
}
