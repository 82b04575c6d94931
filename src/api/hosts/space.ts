/** What fills the disks of a host. */
export type SpaceResource = {
  /** Ask again for a better answer. */
  readonly is_measuring: boolean;
  /** Null until the first figures are known. */
  readonly age_seconds: number | null;
  /** The largest parts of each disk, largest first. */
  readonly uses: readonly {
    /** `data`, or `volumes` if those have their own disk. */
    readonly disk: string;
    /** Such as `volume`, `copy`, `backups`, `slugs`, `docker`, `logs` or `files`. */
    readonly kind: string;
    /** For people. */
    readonly name: string;
    readonly mib: number;
    /** Present if the part is one volume, or its live copy. */
    readonly volume?: { readonly app: string; readonly name: string };
  }[];
};
