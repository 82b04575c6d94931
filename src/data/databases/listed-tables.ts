const TABLES_SHOWN = 50;

/** Names tables in a message. */
export function listed(tables: readonly string[]): string {
  const shown = tables.slice(0, TABLES_SHOWN).map((table) => JSON.stringify(table));
  return `${shown.join(', ')}${tables.length > TABLES_SHOWN ? ` and ${tables.length - TABLES_SHOWN} more` : ''}`;
}
