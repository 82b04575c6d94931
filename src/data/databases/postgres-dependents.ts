/*
 * Keeps the objects that a dump lacks, but that depend on its objects, such as another table's foreign key. They would
 * stop `pg_restore --clean`. So the load detaches them first and attaches them again later, in its own transaction.
 * PostgreSQL refuses the drop for any other kind of dependent, such as a column of a dumped type.
 */
import type { DumpEntry } from './postgres-archive.ts';
import { literal } from './postgres-settings.ts';

/** The SQL for three moments of a load. */
type Dependents = {
  /** Runs before any drop, with an empty search path. */
  readonly detach: string;
  /** Runs before the dump fills its materialized views, which may read a kept view. */
  readonly attach: string;
  readonly refresh: string;
};

const RELATION = /^(TABLE|FOREIGN TABLE|VIEW|MATERIALIZED VIEW)$/;

/** The steps of `attach` and `refresh`, in their order. */
const STEP = { key: 1, materialized: 2, other: 3, comment: 4, refresh: 5 };

/**
 * Each row has the SQL that detaches an object and the SQL that attaches it. `host` is the relation that it belongs to.
 * Views and policies only get an empty definition for a while, so they keep their grants and their own dependents.
 * A table that the dump's foreign keys refer to stops forcing row security, so that their check sees every row.
 * Older servers lack the columns that are read through `to_jsonb`.
 */
const DEPENDENTS = `WITH RECURSIVE
  named AS (SELECT * FROM json_to_recordset(current_setting('kith.dumped')::json) AS (kind text, space name, name name)),
  dumped AS (SELECT c.tableoid AS catalog, c.oid AS id FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
      JOIN named ON (kind, space, name) = ('relation', nspname, relname)
    UNION SELECT p.tableoid, p.oid FROM pg_proc p JOIN pg_namespace n ON n.oid = pronamespace
      JOIN named ON (kind, space, name) = ('function', nspname, proname)),
  dropped AS (TABLE dumped UNION SELECT c.tableoid, c.oid FROM dropped
    JOIN pg_depend ON (refclassid, refobjid, classid) = (catalog, id, 'pg_rewrite'::regclass)
    JOIN pg_rewrite r ON r.oid = objid JOIN pg_class c ON c.oid = ev_class AND relkind = 'm'),
  used AS (SELECT classid, objid FROM pg_depend JOIN dropped ON (refclassid, refobjid) = (catalog, id)),
  views AS (SELECT c.tableoid AS catalog, c.*, c.oid::regclass AS name, rtrim(pg_get_viewdef(c.oid), ';') AS query,
      ' WITH (' || array_to_string(reloptions, ', ') || ')' AS options
    FROM pg_class c WHERE oid IN (SELECT ev_class FROM pg_rewrite r WHERE rulename = '_RETURN' AND (r.tableoid, r.oid) IN (TABLE used))),
  objects (catalog, id, host, step, detach, attach) AS (
    SELECT tableoid, oid, conrelid, ${STEP.key}, format('ALTER TABLE %s DROP CONSTRAINT %I', conrelid::regclass, conname),
      format('ALTER TABLE %s ADD CONSTRAINT %I %s', conrelid::regclass, conname, pg_get_constraintdef(oid))
    FROM pg_constraint WHERE contype = 'f' AND conparentid = 0 AND (confrelid, 'pg_class'::regclass::oid) IN (SELECT id, catalog FROM dumped)
    UNION ALL SELECT NULL, oid, oid, ${STEP.other}, format('ALTER TABLE %s NO FORCE ROW LEVEL SECURITY', oid::regclass),
      format('ALTER TABLE %s FORCE ROW LEVEL SECURITY', oid::regclass)
    FROM pg_class c WHERE relforcerowsecurity
      AND oid IN (SELECT confrelid FROM pg_constraint JOIN dumped ON (catalog, id) = (c.tableoid, conrelid))
    UNION ALL SELECT catalog, oid, oid, ${STEP.other}, format('CREATE OR REPLACE VIEW %s AS SELECT %s', name,
        (SELECT string_agg(format('NULL::%s%s AS %I', format_type(atttypid, atttypmod),
          ' COLLATE ' || (pg_identify_object('pg_collation'::regclass, nullif(attcollation, 0), 0)).identity, attname), ', ' ORDER BY attnum)
        FROM pg_attribute WHERE attrelid = views.oid AND attnum > 0)),
      format('CREATE OR REPLACE VIEW %s%s AS %s', name, options, query)
    FROM views WHERE relkind = 'v'
    UNION ALL SELECT catalog, oid, oid, ${STEP.materialized}, format('DROP MATERIALIZED VIEW %s', name),
      concat_ws('; ', format('CREATE MATERIALIZED VIEW %s%s AS %s WITH NO DATA', name, options, query),
        (SELECT string_agg(pg_get_indexdef(indexrelid), '; ') FROM pg_index WHERE indrelid = views.oid),
        (SELECT string_agg(format('GRANT %s ON %s TO %s', privilege_type, name,
          coalesce(nullif(grantee, 0)::regrole::text, 'PUBLIC')), '; ') FROM aclexplode(relacl)))
    FROM views WHERE relkind = 'm'
    UNION ALL SELECT catalog, oid, oid, ${STEP.refresh}, NULL, format('REFRESH MATERIALIZED VIEW %s', name)
    FROM views WHERE relkind = 'm' AND relispopulated
    UNION ALL SELECT tableoid, oid, polrelid, ${STEP.other},
      format('ALTER POLICY %I ON %s%s%s', polname, polrelid::regclass,
        CASE WHEN polqual IS NOT NULL THEN ' USING (false)' END, CASE WHEN polwithcheck IS NOT NULL THEN ' WITH CHECK (false)' END),
      format('ALTER POLICY %I ON %s%s%s', polname, polrelid::regclass,
        ' USING (' || pg_get_expr(polqual, polrelid) || ')', ' WITH CHECK (' || pg_get_expr(polwithcheck, polrelid) || ')')
    FROM pg_policy WHERE (tableoid, oid) IN (TABLE used)
    UNION ALL SELECT tableoid, oid, tgrelid, ${STEP.other}, format('DROP TRIGGER %I ON %s', tgname, tgrelid::regclass),
      concat(pg_get_triggerdef(oid), '; ALTER TABLE ' || tgrelid::regclass
        || CASE tgenabled WHEN 'D' THEN ' DISABLE' WHEN 'R' THEN ' ENABLE REPLICA' WHEN 'A' THEN ' ENABLE ALWAYS' END
        || ' TRIGGER ' || quote_ident(tgname))
    FROM pg_trigger t WHERE NOT tgisinternal AND coalesce(to_jsonb(t) ->> 'tgparentid', '0') = '0' AND (tableoid, oid) IN (TABLE used)),
  owned AS (SELECT objects.*, (c.tableoid, host) NOT IN (TABLE dumped) AS is_kept, type, identity
    FROM objects JOIN pg_class c ON c.oid = host, pg_identify_object(catalog, id, 0) WHERE pg_has_role(relowner, 'USAGE'))
SELECT id, step, detach, CASE WHEN is_kept THEN attach END AS attach,
  replace(type, 'table constraint', 'foreign key') || ' ' || identity AS label FROM owned
UNION ALL SELECT id, ${STEP.comment}, NULL, format('COMMENT ON %s %s IS %L', regexp_replace(o.type, '^table |^.* (?=column)', ''),
  o.identity, description), 'comment on ' || o.identity
  FROM owned JOIN pg_description ON (classoid, objoid) = (catalog, id), pg_identify_object(catalog, id, objsubid) o
  WHERE is_kept AND detach IS NOT NULL
UNION ALL SELECT r.oid, ${STEP.other}, NULL, concat(format('ALTER PUBLICATION %I ADD TABLE ONLY %s', p.pubname, prrelid::regclass),
    (SELECT ' (' || string_agg(quote_ident(name), ', ') || ')' FROM jsonb_array_elements_text(to_jsonb(t) -> 'attnames') name
      WHERE to_jsonb(r) ->> 'prattrs' IS NOT NULL), ' WHERE (' || (to_jsonb(t) ->> 'rowfilter') || ')'),
  'publication ' || p.pubname
  FROM pg_publication_rel r JOIN pg_publication p ON p.oid = prpubid JOIN dumped ON (catalog, id) = ('pg_class'::regclass, prrelid)
  LEFT JOIN pg_publication_tables t ON t.pubname = p.pubname AND format('%I.%I', schemaname, tablename) = prrelid::regclass::text
  WHERE pg_has_role(pubowner, 'USAGE') AND p.pubname NOT IN (SELECT name FROM named WHERE kind = 'publication')`;

/** A materialized view is newer than those that it reads, so the newest object goes first. */
const DETACH = `DO $$ DECLARE change text; BEGIN
  PERFORM set_config('kith.dependents', coalesce(json_agg(d), '[]')::text, true) FROM (${DEPENDENTS}) d;
  FOR change IN SELECT detach FROM json_to_recordset(current_setting('kith.dependents')::json) AS (id oid, step int, detach text)
    WHERE detach IS NOT NULL ORDER BY step DESC, id DESC LOOP EXECUTE change; END LOOP;
END $$;\n`;

export function planDependents(entries: readonly DumpEntry[]): Dependents {
  const dumped = entries.flatMap(({ type, schema: space, name }) => {
    if (type === 'FUNCTION') return { kind: 'function', space, name: name.split('(', 1)[0] };
    if (type === 'PUBLICATION') return { kind: 'publication', space, name };
    return RELATION.test(type) ? { kind: 'relation', space, name } : [];
  });
  return {
    detach: `SET LOCAL kith.dumped = ${literal(JSON.stringify(dumped))};\n${DETACH}`,
    attach: attachSteps(STEP.key, STEP.comment),
    refresh: `SET row_security = on;\n${attachSteps(STEP.refresh, STEP.refresh)}`,
  };
}

/** The check of a foreign key must see every row, also in a table that forces row security. */
function attachSteps(first: number, last: number): string {
  return `DO $$ DECLARE kept record; forced text[]; name text; detail text; BEGIN
  FOR kept IN SELECT * FROM json_to_recordset(current_setting('kith.dependents')::json) AS (id oid, step int, attach text, label text)
    WHERE attach IS NOT NULL AND step BETWEEN ${first} AND ${last} ORDER BY step, id
  LOOP BEGIN
    forced := ARRAY(SELECT oid::regclass FROM pg_class WHERE kept.step = ${STEP.key} AND relforcerowsecurity AND pg_has_role(relowner, 'USAGE'));
    FOREACH name IN ARRAY forced LOOP EXECUTE format('ALTER TABLE %s NO FORCE ROW LEVEL SECURITY', name); END LOOP;
    EXECUTE kept.attach;
    FOREACH name IN ARRAY forced LOOP EXECUTE format('ALTER TABLE %s FORCE ROW LEVEL SECURITY', name); END LOOP;
  EXCEPTION WHEN OTHERS THEN
    GET STACKED DIAGNOSTICS detail = PG_EXCEPTION_DETAIL;
    RAISE 'cannot keep the %: %', kept.label, coalesce(nullif(detail, ''), SQLERRM);
  END; END LOOP;
END $$;\n`;
}
