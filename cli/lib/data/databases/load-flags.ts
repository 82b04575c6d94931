import { FORMAT_WITH_SAFE_DEFAULTS } from '../../../../src/ledger/format.ts';
import type { Client } from '../../api/client.ts';
import { CliError, UsageError } from '../../line/cli-error.ts';
import type { FlagValues } from '../../line/specs.ts';

export const LOAD_FLAGS = {
  reset: { kind: 'boolean', summary: "drop the tables that the dump lacks (default for Kith's own)" },
  'keep-others': { kind: 'boolean', summary: 'keep the tables that the dump lacks' },
  table: { kind: 'list', value: 'NAME', summary: 'restore only this table, and keep all others' },
  'no-trash': { kind: 'boolean', summary: "do not save the database's present data in the trash" },
} as const;

export type LoadFlags = FlagValues<typeof LOAD_FLAGS>;

type LoadFields = { readonly reset?: boolean; readonly tables?: string[]; readonly trash: boolean };

/** The fields of a request that restores a backup. */
export function loadFields(flags: LoadFlags): LoadFields {
  return {
    ...((flags.reset || flags['keep-others']) && { reset: flags.reset }),
    ...(flags.table.length > 0 && { tables: [...flags.table] }),
    trash: !flags['no-trash'],
  };
}

/** @param isDatabase whether the restore loads a dump into an existing database */
export function mustSuitLoad(flags: LoadFlags, isDatabase: boolean): void {
  const keeping = flags.table.length > 0 ? 'table' : flags['keep-others'] ? 'keep-others' : null;
  if (flags.reset && keeping !== null) throw new UsageError(`Use either --reset or --${keeping}`);
  const given = keeping ?? (flags['no-trash'] ? 'no-trash' : null);
  if (given !== null && !isDatabase)
    throw new UsageError(`--${given} applies only to a restore into an existing database`);
}

/** An older agent would ignore the tables, and restore everything. */
export async function mustKnowTables(api: Client, { table }: LoadFlags): Promise<void> {
  if (table.length === 0 || ((await api.get('/kith/cluster')).format ?? 0) >= FORMAT_WITH_SAFE_DEFAULTS)
    return;
  throw new CliError('Cannot restore single tables until every host has Kith 0.25.0', {
    hint: 'See `kith upgrade`',
  });
}
