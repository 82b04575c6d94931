-- The role that has most of the tables, which is the app's.
CREATE TEMP TABLE kith_owner AS SELECT pg_get_userbyid(coalesce(
  (SELECT relowner FROM pg_class c WHERE oid >= 16384 AND relkind IN ('r', 'p') AND relpersistence <> 't'
    AND NOT EXISTS (SELECT FROM pg_depend WHERE objid = c.oid AND deptype = 'e') GROUP BY 1 ORDER BY count(*) DESC, 1 LIMIT 1),
  (SELECT datdba FROM pg_database WHERE datname = current_database()))) AS name;
