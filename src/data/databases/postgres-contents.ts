import { joined, peek } from '../../lib/collections/peek.ts';
import { parseArchive, type DumpContents, type DumpEntry } from './postgres-archive.ts';
import { SOURCE_COMMENT } from './postgres-locale.ts';

export type OpenDump = {
  /** Null if the dump is damaged or unknown, which PostgreSQL's tools report better. */
  readonly contents: DumpContents | null;
  readonly head: Buffer;
  readonly tail: AsyncIterable<Uint8Array>;
};

/** The first bytes of a script from `pg_restore`. */
export const SCRIPT_START = '--\n';
/** Must be the first SQL of its transaction. A dump never creates the schema `public`. */
export const RESET = `SET TRANSACTION ISOLATION LEVEL READ COMMITTED, READ WRITE; SET client_min_messages = error;
SET statement_timeout = 0; SET lock_timeout = '2min'; DROP OWNED BY CURRENT_USER CASCADE; CREATE SCHEMA IF NOT EXISTS public;\n`;
/** Starts the script's third line, in which an import passes on the source's settings as SQL in base64. */
export const SETTINGS_COMMENT = '-- Settings: ';
/** A table takes 1 to 3 kB. */
const HEAD_BYTES = { first: 1024 ** 2, max: 32 * 1024 ** 2 };
const SCRIPT_ENTRY = /^-- Name: (.{1,63}); Type: (SCHEMA|EXTENSION); .*\n--\n\n(CREATE .*;\n)/gm;
/** Schemas and extensions come first. Later text, such as a row, may only look like them. */
const LATER_ENTRY = /^-- (?:Data for )?Name: .*; Type: (?!SCHEMA;|EXTENSION;|COMMENT;|COLLATION;)/m;

/** An entry without SQL, which `pg_restore` neither lists nor runs. */
const OWN_MARK = 'WHOLE DATABASE';

/** Marks a dump of a whole database, so that Kith knows the file again after a download. */
export function markedAsOwn({ contents, head, tail }: OpenDump): AsyncIterable<Uint8Array> {
  return joined(contents?.edited((entry) => entry, [{ type: OWN_MARK, create: '' }]) ?? head, tail);
}

/** Anyone can forge the mark, so it must grant no rights. */
export function isMarkedAsOwn(entries: readonly DumpEntry[]): boolean {
  return entries.some(({ type }) => type === OWN_MARK);
}

/** Reads enough of an archive or script to know what it creates. */
export async function openDump(
  dump: AsyncIterable<Uint8Array>,
  bytes: number = HEAD_BYTES.first,
): Promise<OpenDump> {
  const { head, tail } = await peek(dump, bytes);
  const isScript = head.toString('latin1', 0, SCRIPT_START.length) === SCRIPT_START;
  const contents = isScript ? parseScript(head) : parseArchive(head);
  if (contents?.isComplete !== false || head.length < bytes || bytes >= HEAD_BYTES.max)
    return { contents, head, tail };
  return openDump(joined(head, tail), 2 * bytes);
}

/** Finds only the database, its settings, schemas and extensions. */
function parseScript(head: Buffer): DumpContents {
  const [start = ''] = head.toString('latin1').split(LATER_ENTRY, 1);
  const [, create = '', settings] =
    new RegExp(`^${SCRIPT_START}${SOURCE_COMMENT}(.*)(?:\n${SETTINGS_COMMENT}(.*))?`).exec(start) ?? [];
  const database = [['', '', 'DATABASE', create]];
  if (settings !== undefined)
    database.push(['', '', 'DATABASE PROPERTIES', Buffer.from(settings, 'base64').toString('latin1')]);
  return {
    entries: [...database, ...start.matchAll(SCRIPT_ENTRY)].map(scriptEntry),
    isComplete: true,
    edited(edit) {
      // The server would accept any byte: see `encodingOf` in postgres-load.ts.
      const text = start
        .replace(/^(SET client_encoding = )'SQL_ASCII';$/m, "$1'UTF8';")
        .replace(SCRIPT_ENTRY, (...match: string[]) => edit(scriptEntry(match))?.create ?? '');
      return Buffer.concat([Buffer.from(text, 'latin1'), head.subarray(start.length)]);
    },
  };
}

function scriptEntry([, name = '', type = '', create = '']: readonly string[]): DumpEntry {
  return { id: 0, needs: [], type, name, schema: '', owner: '', create, drop: '' };
}
