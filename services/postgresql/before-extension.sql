-- Runs as superuser before an app or a restore creates an extension. The extension's script also runs as superuser, in a
-- schema that the app controls, so it must not find a function, type or operator of the app under a name that it uses.
-- https://www.postgresql.org/docs/current/extend-extensions.html#EXTEND-EXTENSIONS-SECURITY
SET LOCAL search_path = pg_catalog, pg_temp;
DO $check$
DECLARE
  folder text := (SELECT setting || '/extension/' FROM pg_config WHERE name = 'SHAREDIR');
  deadline timestamptz := clock_timestamp() + interval '30 seconds';
  writers xid[];
  scripts text;
  obstacle text;
BEGIN
  PERFORM FROM pg_extension WHERE extname = '@name@' FOR SHARE;
  IF FOUND THEN RETURN; END IF;
  -- An older snapshot would hide new objects.
  IF current_setting('transaction_isolation') <> 'read committed' THEN
    RAISE 'Create the extension "@name@" in a READ COMMITTED transaction';
  END IF;

  -- The lock keeps new objects out, but an open transaction may already have made one.
  -- The script finds its schema by name, so a renamed schema would make it write to the app's tables.
  LOCK pg_namespace, pg_proc, pg_type, pg_operator, pg_cast IN SHARE ROW EXCLUSIVE MODE;
  LOOP
    PERFORM pg_stat_clear_snapshot();
    -- Autovacuum counts too: it runs the functions of the app's indexes.
    SELECT array_agg(id) INTO writers FROM (
      SELECT backend_xid FROM pg_stat_activity
      WHERE datname = current_database() AND pid <> pg_backend_pid()
      UNION ALL SELECT transaction FROM pg_prepared_xacts WHERE database = current_database()
    ) running (id) WHERE id IS NOT NULL AND (writers IS NULL OR id = ANY (writers));
    EXIT WHEN writers IS NULL;
    IF clock_timestamp() > deadline THEN
      RAISE 'Cannot create the extension "@name@" while an older transaction writes to this database';
    END IF;
    PERFORM pg_sleep(0.05);
  END LOOP;

  -- PostGIS's script is too large for a check by names, so the app must have no code that a name could resolve to.
  -- Triggers, rules and defaults run only if the script uses their relation.
  -- An admin's restore of a backup gets only the check by names.
  IF '@name@' = 'postgis' AND '@asker@' <> 'admin' THEN
    SELECT pg_describe_object(catalog, id, 0) INTO obstacle FROM (
      SELECT tableoid, oid, proowner FROM pg_proc WHERE prorettype <> 'trigger'::regtype OR pronargs > 0
      UNION ALL SELECT tableoid, oid, oprowner FROM pg_operator
      UNION ALL SELECT tableoid, oid, typowner FROM pg_type WHERE typtype NOT IN ('c', 'e') AND typelem = 0
      UNION ALL SELECT c.tableoid, c.oid, typowner FROM pg_cast c JOIN pg_type t ON t.oid IN (castsource, casttarget)
      UNION ALL SELECT tableoid, oid, relowner FROM pg_class
        WHERE relname IN ('spatial_ref_sys', 'geometry_columns', 'geography_columns')
    ) objects (catalog, id, owner)
    WHERE owner NOT IN (SELECT oid FROM pg_roles WHERE rolsuper) LIMIT 1;
    IF FOUND THEN
      RAISE 'Cannot create the extension "@name@": its script would run as a superuser beside your %', obstacle
        USING HINT = 'Drop that object until the extension exists, or ask the administrator to create the extension';
    END IF;
  END IF;

  -- Without a script for the default version, PostgreSQL chains older ones.
  SELECT lower(string_agg(encode(pg_read_binary_file(folder || file), 'escape'), ' ') COLLATE "C") INTO scripts
  FROM pg_available_extensions, format('%s--%s.sql', name, default_version) direct, pg_ls_dir(folder) file
  WHERE name IN (SELECT unnest(requires || name) FROM pg_available_extension_versions WHERE name = '@name@')
    AND starts_with(file, name || '--') AND (file = direct OR pg_stat_file(folder || direct, true) IS NULL);

  SELECT pg_describe_object(catalog, id, 0) INTO obstacle FROM (
    -- A superuser owns the constructors of the app's range types.
    SELECT p.tableoid, p.oid, proname, typowner FROM pg_proc p JOIN pg_type t ON t.oid = prorettype WHERE typtype IN ('r', 'm')
    UNION ALL SELECT tableoid, oid, proname, proowner FROM pg_proc WHERE prorettype <> 'trigger'::regtype OR pronargs > 0
    UNION ALL SELECT tableoid, oid, typname, typowner FROM pg_type
      WHERE typtype = 'd' OR typname IN (SELECT typname FROM pg_type WHERE typtype = 'b' AND typelem = 0 AND oid >= 16384)
    UNION ALL SELECT tableoid, oid, oprname, oprowner FROM pg_operator
  ) objects (catalog, id, name, owner)
  WHERE CASE
    WHEN owner IN (SELECT oid FROM pg_roles WHERE rolsuper) OR strpos(scripts, lower(name)) = 0 THEN false
    WHEN name ~ '^[[:alnum:]_]+$' THEN scripts ~ ('[[:<:]]' || lower(name) || '"?[[:space:]]*[(]')
    ELSE true
  END LIMIT 1;
  IF FOUND THEN
    RAISE 'Cannot create the extension "@name@": its script could call your % as a superuser', obstacle
      USING HINT = 'Rename or drop that object until the extension exists';
  END IF;
END $check$;
