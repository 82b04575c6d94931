-- Gives the new objects the owner and the rights of those that they replace.
RESET ROLE;
DO $$
DECLARE each text;
BEGIN
  IF (SELECT name FROM pg_temp.kith_owner) <> current_user THEN
    EXECUTE format('REASSIGN OWNED BY kith_load TO %I', (SELECT name FROM pg_temp.kith_owner));
    DROP OWNED BY kith_load;
    DROP ROLE kith_load;
  END IF;
  FOR each IN SELECT command FROM pg_temp.kith_rights ORDER BY step LOOP
    BEGIN
      EXECUTE each;
    EXCEPTION WHEN undefined_table OR invalid_schema_name OR invalid_grant_operation THEN
      NULL;
    END;
  END LOOP;
END $$;
ANALYZE;
