/** Limits on the unpacked source, because an archive of a few MB can expand to terabytes. */
export const SOURCE_BYTES_MAX = 1024 ** 3;
export const SOURCE_ENTRIES_MAX = 500_000;
