/** With an architecture appended, the name of a file in PostgreSQL's data folder. It is in every copy and backup. */
export const INDEX_MARK = 'kith-indexes-';

/** Which architecture made the indexes. `marked` is this one, and `native` is too, but the folder does not say so yet. */
export type Origin = 'marked' | 'native' | 'foreign' | 'unknown';

/**
 * @param names the entries of the data folder
 * @param hasMoved whether its volume was ever moved or restored, in a cluster with several architectures
 */
export function indexOrigin(names: readonly string[], arch: string, hasMoved: boolean): Origin {
  const marks = names.filter((name) => name.startsWith(INDEX_MARK));
  if (marks.length > 0) return marks.every((name) => name === INDEX_MARK + arch) ? 'marked' : 'foreign';
  return hasMoved ? 'unknown' : 'native';
}
