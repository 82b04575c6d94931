import { PlatformError } from '../../errors.ts';
import type { DumpEntry, EditEntry } from './postgres-archive.ts';
import { literal, unquoted } from './postgres-settings.ts';

/**
 * Extensions that need a superuser, but that any app may have: they reach no other database, file or server.
 * `services/postgresql/extensions` has the same list.
 */
export const ALLOWED_EXTENSIONS: readonly string[] = [
  'amcheck',
  'autoinc',
  'bloom',
  'dict_xsyn',
  'earthdistance',
  'insert_username',
  'intagg',
  'moddatetime',
  'pg_stat_statements',
  'pgrowlocks',
  'pgstattuple',
  'postgis',
  'sslinfo',
  'vector',
];

/** An extension that the server has, as one database's owner sees it. */
export type ServerExtension = {
  readonly name: string;
  readonly needsSuperuser: boolean;
  /** Null unless the database has it. */
  readonly owner: 'app' | 'other' | null;
  /** Whether it needs another extension, or a schema that a restore may drop. */
  readonly hasDependencies: boolean;
};

export type RestoreRights = {
  /** The function that creates an extension as superuser. Null if Kith's role is not a superuser. */
  readonly creator: string | null;
  /** Whether Kith made and kept the dump, which proves that an administrator accepted its extensions. */
  readonly isOwnDump: boolean;
};

export type ExtensionPlan = {
  /** The extensions that `creator` must accept. */
  readonly delegated: readonly string[];
  readonly edit: EditEntry;
};

/** Heroku adds it to databases by itself, and it holds no data. */
const DISPENSABLE = 'pg_stat_statements';

/** Decides how the database's owner gets each extension of a dump. @throws PlatformError if one is missing or forbidden */
export function planExtensions(
  entries: readonly DumpEntry[],
  available: readonly ServerExtension[],
  { creator, isOwnDump }: RestoreRights,
): ExtensionPlan {
  const extensions = entries.filter(({ type }) => type === 'EXTENSION');
  const [delegated, leftOut] = [new Set<string>(), new Set<string>()];
  for (const { name } of extensions) {
    const found = available.find((each) => each.name === name);
    if (found?.needsSuperuser === false) continue;
    const isInstalled = found !== undefined && found.owner !== null;
    const isAllowed = isInstalled || isOwnDump || ALLOWED_EXTENSIONS.includes(name);
    if (found !== undefined && isAllowed && creator !== null) delegated.add(name);
    else if (isInstalled) continue;
    else if (name === DISPENSABLE) leftOut.add(name);
    else if (found === undefined) throw notInstalled(name);
    // Otherwise the server decides: a hosted one may have its own list.
    else if (creator !== null) throw notAllowed(name);
  }
  // The app cannot drop another role's extension, nor the extensions and schemas that it depends on.
  const keepsAll = available.some(
    ({ name, owner, hasDependencies }) =>
      owner === 'other' &&
      name !== 'plpgsql' &&
      (hasDependencies || extensions.some((each) => each.name === name)),
  );
  const keptSchemas = new Set(keepsAll ? extensions.map(schemaOf) : []);
  const edit: EditEntry = (entry) => {
    const { type, name, create, drop } = entry;
    if (
      type === 'COMMENT' &&
      name.startsWith('SCHEMA ') &&
      keptSchemas.has(unquoted(name.slice('SCHEMA '.length)))
    )
      return null;
    // With --no-owner, pg_restore ignores the SQL of the type SCHEMA and writes its own.
    if (type === 'SCHEMA' && keptSchemas.has(name))
      return { type: 'KEPT SCHEMA', create: create.replace(/^CREATE SCHEMA /, '$&IF NOT EXISTS '), drop: '' };
    if (type !== 'EXTENSION') return entry;
    if (leftOut.has(name) || name === 'plpgsql') return null;
    const creation = delegated.has(name)
      ? `SELECT ${creator}(${literal(name)}, ${literal(schemaOf(entry))});\n`
      : create;
    return {
      type,
      create: creation + (name === 'postgis' ? DELETE_CUSTOM_SYSTEMS : ''),
      drop: keepsAll ? '' : drop,
    };
  };
  return { delegated: [...delegated], edit };
}

/** A dump has the app's own rows of `spatial_ref_sys`, which would collide with those in the kept table. */
const DELETE_CUSTOM_SYSTEMS = `DO $$ BEGIN EXECUTE (SELECT format('DELETE FROM %s %s', extconfig[1]::regclass, extcondition[1])
  FROM pg_extension WHERE extname = 'postgis'); END $$;\n`;

function schemaOf({ create }: DumpEntry): string {
  return unquoted(/ WITH SCHEMA (.{1,128});$/m.exec(create)?.[1] ?? 'public');
}

function notInstalled(name: string): PlatformError {
  const debian = name === 'vector' ? 'pgvector' : name.startsWith('postgis') ? 'postgis-3' : null;
  return new PlatformError(
    'invalid_params',
    `The dump needs the extension "${name}", which the server lacks`,
    {
      hint:
        debian === null
          ? 'Install it on the server, or make a dump without it'
          : `Install postgresql-VERSION-${debian} on the server's host. With Docker, import a current debian-13 stack and run \`kith pg:upgrade\``,
    },
  );
}

function notAllowed(name: string): PlatformError {
  return new PlatformError(
    'invalid_params',
    `The dump needs the extension "${name}", which apps may not create`,
    {
      hint: "Ask the server's administrator to create it in this database, then try again",
    },
  );
}
