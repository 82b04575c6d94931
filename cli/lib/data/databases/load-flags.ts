import { UsageError } from '../../line/cli-error.ts';

export const LOAD_FLAGS = {
  reset: { kind: 'boolean', summary: "drop the tables that the dump lacks (default for Kith's own)" },
  'keep-others': { kind: 'boolean', summary: 'keep the tables that the dump lacks' },
  'no-trash': { kind: 'boolean', summary: "do not save the database's present data in the trash" },
} as const;

export type LoadFlags = Readonly<Record<keyof typeof LOAD_FLAGS, boolean>>;

/** The fields of a request that restores a backup. */
export function loadFields(flags: LoadFlags): { readonly reset?: boolean; readonly trash: boolean } {
  return { ...((flags.reset || flags['keep-others']) && { reset: flags.reset }), trash: !flags['no-trash'] };
}

/** @param isDatabase whether the restore loads a dump into an existing database */
export function mustSuitLoad(flags: LoadFlags, isDatabase: boolean): void {
  if (flags.reset && flags['keep-others']) throw new UsageError('Use either --reset or --keep-others');
  const given = (['keep-others', 'no-trash'] as const).find((name) => flags[name]);
  if (given !== undefined && !isDatabase)
    throw new UsageError(`--${given} applies only to a restore into an existing database`);
}
