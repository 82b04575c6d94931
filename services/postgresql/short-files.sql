-- Prints `missing|PATH|0` for each file that this database lacks.
SELECT 'missing', path, 0
FROM pg_class, pg_relation_filepath(oid) path, pg_stat_file(path, true)
WHERE relkind IN ('r', 'i', 'S', 't', 'm') AND relpersistence = 'p' AND CASE
  WHEN size IS NOT NULL OR path IS NULL THEN false
  -- This locks the relation, so one that was dropped or rewritten meanwhile does not count.
  WHEN pg_relation_size(oid) IS NULL THEN false
  ELSE path = pg_relation_filepath(oid)
END;

-- Unless :samples is 0, it then prints gaps as `SIGN|PATH|PAGE|POSITION|HISTORY`. Only the other copy can tell whether
-- a gap is a loss.
--
--   SIGN       `end` for the page after a file's last, or `blank` for a header of zeros among about :samples pages
--   POSITION   a page that was written up to here in the WAL would be in the file, unless a vacuum has cut it off
--   HISTORY    `counted` if the last VACUUM or ANALYZE saw the page, or else `uncut` if no vacuum ran since the promotion
SELECT :samples > 0 AS wants_gaps, redo_lsn - '0/0' AS flushed,
  CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_flush_lsn() END - '0/0' AS applied,
  coalesce(CASE WHEN NOT pg_is_in_recovery() THEN (
    -- A crash resets the statistics.
    SELECT extract(epoch FROM modification)
    FROM pg_stat_file('pg_wal/' || left(pg_walfile_name(pg_current_wal_lsn()), 8) || '.history', true)
    WHERE modification > pg_postmaster_start_time()) END, 0) AS promoted
FROM pg_control_checkpoint() \gset
\if :wants_gaps
-- A relation has one file for each 131072 pages.
WITH files AS (
  SELECT oid, path, relpages - segment * 131072 AS counted, coalesce(size, 0) / 8192 AS pages,
    1 + div(sum(size) OVER (), 8192::bigint * :samples)::bigint AS step
  FROM pg_class,
    generate_series(0, greatest(relpages - 1, 0) / 131072) segment,
    concat(pg_relation_filepath(oid), '.' || nullif(segment, 0)) path,
    pg_stat_file(path, true)
  WHERE relkind IN ('r', 'i', 'S', 't', 'm') AND relpersistence = 'p' AND path ~ '/' AND (size IS NOT NULL OR segment > 0))
SELECT sign, path, page, written, CASE
  WHEN oid IN (SELECT relid FROM pg_stat_progress_vacuum WHERE datname = current_database()) THEN NULL
  WHEN page < counted THEN 'counted'
  WHEN extract(epoch FROM greatest(pg_stat_get_last_vacuum_time(oid), pg_stat_get_last_autovacuum_time(oid), 'epoch')) < :promoted
    THEN 'uncut'
  END
FROM files, LATERAL (
  SELECT 'end', pages, :applied WHERE pages < 131072
  UNION ALL (
    -- A write to the last page of a truncated file leaves zeros before that page.
    SELECT 'blank', page, :flushed FROM (SELECT generate_series(0, pages - 1, step) UNION SELECT greatest(pages - 2, 0)) sample (page)
    WHERE pg_read_binary_file(path, page * 8192, 24, true) = decode(repeat('00', 24), 'hex') ORDER BY page LIMIT 16)
  ) gap (sign, page, written);
\endif
