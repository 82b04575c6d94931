-- Prints `missing|PATH|0` for each file that this database lacks, and `short|PATH|BYTES` for one that is smaller than at
-- its last VACUUM or ANALYZE. A relation has one file for each 131072 pages.
SELECT sign, path, coalesce(size, 0)
FROM pg_class,
  generate_series(0, greatest(relpages - 1, 0) / 131072) segment,
  concat(pg_relation_filepath(oid), '.' || nullif(segment, 0)) path,
  pg_stat_file(path, true),
  LATERAL (SELECT CASE
    WHEN size >= least(relpages - segment * 131072, 131072) * 8192::bigint THEN NULL
    WHEN size IS NOT NULL OR segment > 0 THEN 'short'
    -- This locks the relation, so one that was dropped or rewritten meanwhile does not count.
    WHEN pg_relation_size(oid) IS NULL THEN NULL
    WHEN path = pg_relation_filepath(oid) THEN 'missing'
  END) found (sign)
WHERE relkind IN ('r', 'i', 'S', 't', 'm') AND relpersistence = 'p' AND path ~ '/' AND sign IS NOT NULL;
