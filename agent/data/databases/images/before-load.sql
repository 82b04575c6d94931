-- Empties the database inside the load's transaction, and notes who may use what.
SET LOCAL lock_timeout = '60s';
SET client_min_messages = error;
SELECT pg_terminate_backend(pid) FROM pg_stat_activity
  WHERE datname = current_database() AND pid <> pg_backend_pid() AND backend_type = 'client backend';

CREATE TEMP TABLE kith_rights AS
  SELECT 1 AS step, format('ALTER SCHEMA %I OWNER TO %s', nspname, nspowner::regrole) AS command
    FROM pg_namespace WHERE nspname !~ '^pg_|^information_schema$'
  UNION ALL
  SELECT 2, format(command, privilege_type, CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END)
  FROM (
    SELECT 'GRANT %s ON SCHEMA ' || replace(quote_ident(nspname), '%', '%%') || ' TO %s' AS command, nspacl AS rights
      FROM pg_namespace WHERE nspname !~ '^pg_|^information_schema$'
    UNION ALL
    SELECT 'GRANT %s ON ' || replace(format('%s.%I', relnamespace::regnamespace, relname), '%', '%%') || ' TO %s', relacl
      FROM pg_class WHERE oid >= 16384 AND relpersistence <> 't'
    UNION ALL
    SELECT replace(format('ALTER DEFAULT PRIVILEGES FOR ROLE %s IN SCHEMA %s', defaclrole::regrole, defaclnamespace::regnamespace), '%', '%%')
        || ' GRANT %s ON ' || CASE defaclobjtype WHEN 'r' THEN 'TABLES' WHEN 'S' THEN 'SEQUENCES' WHEN 'f' THEN 'FUNCTIONS' ELSE 'TYPES' END
        || ' TO %s', defaclacl
      FROM pg_default_acl WHERE defaclnamespace <> 0
  ) AS objects, aclexplode(rights);

DO $$
DECLARE command text;
BEGIN
  FOR command IN
    SELECT format('DROP PUBLICATION %I', pubname) FROM pg_publication
    UNION ALL SELECT format('DROP EXTENSION IF EXISTS %I CASCADE', extname) FROM pg_extension WHERE extname <> 'plpgsql'
    UNION ALL SELECT format('DROP SCHEMA IF EXISTS %I CASCADE', nspname) FROM pg_namespace WHERE nspname !~ '^pg_|^information_schema$'
  LOOP
    EXECUTE command;
  END LOOP;
  PERFORM lo_unlink(oid) FROM pg_largeobject_metadata;
  CREATE SCHEMA public;
  -- Extensions need a superuser, but the tables must go to the role that had them.
  IF (SELECT name FROM kith_owner) <> current_user THEN
    CREATE ROLE kith_load SUPERUSER;
    SET ROLE kith_load;
  END IF;
END $$;
