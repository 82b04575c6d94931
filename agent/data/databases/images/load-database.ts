import { explain, PlatformError } from '../../../../src/errors.ts';
import type { ImageEngine } from '../../../../src/lib/databases/image-servers.ts';
import type { ImageParts } from './image-service.ts';
import { loadMysql } from './load-mysql.ts';
import { loadPostgres } from './load-postgres.ts';
import type { DatabaseLoad } from './load-types.ts';
import { type ReplacedData, trashDatabase } from './replaced-data.ts';

type Asked = Omit<DatabaseLoad, 'save' | 'saveForRollback' | 'onDamage'> & { readonly trash: boolean };

type Loader = {
  readonly load: (load: DatabaseLoad) => Promise<readonly string[]>;
  /** The arguments of the task `client` that create a database. */
  readonly create: (name: string) => readonly string[];
};

const LOADERS: Readonly<Record<ImageEngine, Loader>> = {
  mysql: {
    load: loadMysql,
    create: (name) => ['admin', `--execute=CREATE DATABASE \`${name.replaceAll('`', '``')}\``],
  },
  postgresql: {
    load: loadPostgres,
    create: (name) => [`--command=CREATE DATABASE "${name.replaceAll('"', '""')}"`],
  },
};

/**
 * Loads one database, and keeps the data that it replaces in the trash.
 * @returns warnings, and how to undo it
 */
export async function loadDatabase(parts: ImageParts, asked: Asked): Promise<readonly string[]> {
  const { dyno, survey, database } = asked;
  const loader = LOADERS[dyno.server.engine];
  const isNew = !survey.databases.includes(database);
  if (isNew) await dyno.ask('client', '', loader.create(database));
  const state: { saved?: ReplacedData; isDamaged?: true } = {};
  const saveForRollback = async (): Promise<ReplacedData> =>
    (state.saved ??= await trashDatabase(parts, dyno, database));
  const undo = ({ id }: ReplacedData): string =>
    `The previous data of "${database}" is in the trash for a week. To undo the restore, run \`kith backups:restore ${id}\``;
  let warnings: readonly string[];
  try {
    warnings = await loader.load({
      ...asked,
      saveForRollback,
      save: async () => void (asked.trash && !isNew && (await saveForRollback())),
      onDamage: () => void (state.isDamaged = true),
    });
  } catch (cause) {
    if (state.saved === undefined) throw cause;
    // Only the server's own refusal proves that nothing was committed.
    if (state.isDamaged !== true && cause instanceof PlatformError && cause.code === 'invalid_params') {
      await state.saved.discard();
      throw cause;
    }
    throw new PlatformError('unavailable', `The load of "${database}" did not finish: ${explain(cause)}`, {
      hint: undo(state.saved),
      cause,
    });
  }
  if (!asked.trash) await state.saved?.discard();
  return [
    ...warnings,
    ...(isNew
      ? [`Created the database "${database}". Only the server's administrator may use it so far`]
      : []),
    ...(asked.trash && state.saved !== undefined ? [undo(state.saved)] : []),
  ];
}
