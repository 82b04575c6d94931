/* A load keeps the database that it replaces as one file among a volume's replaced files. The name leads back to the database. */

export function trashedDumpName(database: string): string {
  return `kith-database.${encodeURIComponent(database)}.sql.zst`;
}

/** Null for any other path. */
export function databaseOfTrashed(path: string): string | null {
  const name = /^kith-database\.([^/]+)\.sql\.zst$/.exec(path)?.[1];
  return name === undefined ? null : new URLSearchParams(`name=${name}`).get('name');
}
