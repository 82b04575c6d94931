/** An entry of a snapshot. Names and link targets are raw (src/api/files/raw-path.ts). */
export type SavedEntry = {
  readonly name: string;
  readonly type: 'folder' | 'file' | 'link';
  readonly bytes: number;
  /** The size without long runs of zeros, which return as holes. */
  readonly dataBytes: number;
  readonly uid: number;
  readonly gid: number;
  readonly mode: number;
  /** A decimal number, because JSON has no bigint. */
  readonly mtimeNs: string;
  /** Pairs of a raw name and a base64 value. */
  readonly xattrs: readonly (readonly [string, string])[];
  /** Only for a file with several names, all of which have the same value. */
  readonly inode?: string;
  /** What a link points to. */
  readonly target?: string;
  /** The id of a folder's listing. */
  readonly tree?: string;
};
