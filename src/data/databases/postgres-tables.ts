/* Narrows an archive to some tables, as if `pg_dump --table` had made it. `pg_restore` skips the data of the others. */
import { PlatformError } from '../../errors.ts';
import { joined } from '../../lib/collections/peek.ts';
import { listSome } from '../../lib/text/list-some.ts';
import { readable, type DumpEntry } from './postgres-archive.ts';
import { openDump } from './postgres-contents.ts';

const TABLES_SHOWN = 20;
const OF_SESSION = /^(?:ENCODING|STDSTRINGS|SEARCHPATH|DATABASE|DATABASE PROPERTIES)$/;
/** These belong to an entry that they depend on. */
const PART =
  /^(?:TABLE DATA|TABLE ATTACH|DEFAULT|(?:CHECK )?CONSTRAINT|INDEX(?: ATTACH)?|SEQUENCE.*|ROW SECURITY|STATISTICS.*|COMMENT)$/;
/** These may depend on other tables too. Their names begin with that of their own. */
const NAMED_PART = /^(?:FK CONSTRAINT|TRIGGER|POLICY|RULE|DEFAULT)$/;

/** @param names each as `TABLE` or `SCHEMA.TABLE` */
export async function* withOnlyTables(
  dump: AsyncIterable<Uint8Array>,
  names: readonly string[],
): AsyncGenerator<Uint8Array> {
  const { contents, head, tail } = await openDump(dump);
  try {
    if (contents?.isComplete !== true || head.toString('latin1', 0, 5) !== 'PGDMP')
      throw refusal('Cannot find single tables in this dump', 'Create one with `pg_dump -Fc --table NAME`');
    const kept = partsOf(contents.entries, names);
    yield* joined(
      contents.edited((entry) => (kept.has(entry) ? entry : null)),
      tail,
    );
  } finally {
    await tail[Symbol.asyncIterator]().return?.();
  }
}

function partsOf(entries: readonly DumpEntry[], names: readonly string[]): ReadonlySet<DumpEntry> {
  const tables = entries.filter(({ type }) => type === 'TABLE');
  const chosen = new Set(names.map((name) => findTable(tables, name)));
  const attachments = entries.filter(({ type }) => type === 'TABLE ATTACH');
  // A set's loop also visits what is added meanwhile: the partitions of partitions.
  for (const { id } of chosen)
    for (const { needs } of attachments.filter((each) => each.needs.includes(id)))
      for (const table of tables)
        if (needs.includes(table.id) && isAttached(table, attachments)) chosen.add(table);
  const ids = new Set([...chosen].map(({ id }) => id));
  for (const { needs, name } of attachments)
    if (needs.some((id) => ids.has(id)) && tables.some(({ id }) => needs.includes(id) && !ids.has(id)))
      throw refusal(`"${readable(name)}" is a partition`, 'Restore the table that it belongs to');
  const isPart = ({ type, schema, name, needs }: DumpEntry): boolean =>
    NAMED_PART.test(type)
      ? [...chosen].some(
          (table) => table.schema === schema && needs.includes(table.id) && name.startsWith(`${table.name} `),
        )
      : PART.test(type) && needs.some((id) => ids.has(id));
  const kept = new Set([...chosen, ...entries.filter(({ type }) => OF_SESSION.test(type))]);
  // Each entry follows those that it needs.
  for (const entry of entries) {
    if (!isPart(entry)) continue;
    kept.add(entry);
    ids.add(entry.id);
  }
  return kept;
}

function isAttached({ schema, name }: DumpEntry, attachments: readonly DumpEntry[]): boolean {
  return attachments.some((each) => each.schema === schema && each.name === name);
}

function findTable(tables: readonly DumpEntry[], wanted: string): DumpEntry {
  const fullName = ({ schema, name }: DumpEntry): string => readable(`${schema}.${name}`);
  const found = tables.filter((table) => fullName(table) === wanted || readable(table.name) === wanted);
  const [only] = found;
  if (only !== undefined && found.length === 1) return only;
  throw only === undefined
    ? refusal(
        `The dump has no table "${wanted}"`,
        `Its tables: ${listSome(tables.map(fullName), TABLES_SHOWN) || 'none'}`,
      )
    : refusal(`The dump has several tables "${wanted}"`, `Specify one: ${found.map(fullName).join(' or ')}`);
}

function refusal(message: string, hint: string): PlatformError {
  return new PlatformError('invalid_params', message, { hint });
}
