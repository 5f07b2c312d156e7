-- Creates the temporary tables for the saved rows, and what compare.sql and write.sql share. It needs functions.sql
-- and evaluate.sql.
CREATE TEMP VIEW relations AS :catalog_views TABLE relations;
CREATE TEMP VIEW foreign_keys AS :catalog_views TABLE foreign_keys;
CREATE TEMP VIEW sequences AS :catalog_views TABLE sequences;
CREATE TEMP TABLE requested AS SELECT * FROM jsonb_to_recordset(pg_temp.given('loads'))
  AS (number int, target text, stage text, mode text, "isCopy" boolean, "isCovered" boolean, "isRelated" boolean, saved jsonb);
-- The foreign keys that are added last, and the statements that switch on again what was switched off.
CREATE TEMP TABLE pending_keys (LIKE pg_temp.foreign_keys);
CREATE TEMP TABLE suspended (statement text);
-- What migrate.sql has found about the columns that have changed since the backup.
CREATE TEMP TABLE column_findings (number int, is_obstacle boolean, text text);
-- The foreign keys that some rows will break when a table goes back.
CREATE TEMP TABLE broken_keys (number int, text text, key pg_temp.pending_keys);

-- Only a new table needs the saved types. The server may have dropped one with its column.
SELECT format('CREATE TABLE %s (%s)', name, (
  SELECT string_agg(format('%I %s', c ->> 'name', CASE WHEN name IN (
      SELECT stage FROM pg_temp.requested WHERE mode = 'create' OR to_regtype(c ->> 'type') IS NOT NULL)
    THEN c ->> 'type' ELSE 'text' END), ', ')
  FROM jsonb_array_elements(columns) c))
FROM jsonb_to_recordset(pg_temp.given('stages')) AS (name text, columns jsonb) \gexec

CREATE FUNCTION pg_temp.suspend(switch_off text[], switch_on text[]) RETURNS void LANGUAGE sql AS $$
  INSERT INTO pg_temp.suspended SELECT unnest(switch_on);
  SELECT pg_temp.run(switch_off);
$$;

-- The loads whose targets exist. In its conditions, s is a saved row and t a present one.
CREATE TEMP VIEW all_loads AS
SELECT q.*, r.*, written, updatable,
  ARRAY(SELECT unnest(tree) UNION SELECT relid FROM pg_partition_ancestors(r.oid)) AS family,
  NOT EXISTS (SELECT FROM pg_temp.column_findings f WHERE f.number = q.number AND is_obstacle) AS has_fitting_columns,
  CASE WHEN key IS NULL AND "isRelated" THEN format('ROW(%s)::text = ROW(%s)::text', pg_temp.list(written, 's.'), pg_temp.list(written, 't.'))
    ELSE format('(%s) = (%s)', pg_temp.list(key, 's.'), pg_temp.list(key, 't.')) END AS same_key,
  format('ROW(%s)::text <> ROW(%s)::text', pg_temp.list(written, 's.'), pg_temp.list(written, 't.')) AS differs
FROM pg_temp.requested q,
  -- OFFSET makes the server look up each target. For a join, it would first describe every relation of the database.
  LATERAL (SELECT * FROM pg_temp.relations WHERE oid = to_regclass(target) OFFSET 0) r,
  LATERAL (SELECT array_agg(attname::text) AS written, array_agg(attname::text) FILTER (WHERE attidentity <> 'a') AS updatable
    FROM pg_attribute WHERE attrelid = r.oid AND attnum > 0 AND NOT attisdropped AND attgenerated = '') a;
CREATE TEMP VIEW loads AS SELECT * FROM pg_temp.all_loads WHERE NOT "isCovered";

-- Follows the definitions of the missing tables. Afterwards, each target exists.
CREATE FUNCTION pg_temp.prepare_targets() RETURNS void LANGUAGE sql AS $$
  SELECT pg_temp.run(ARRAY[format('CREATE TABLE %s (LIKE %s)', target, stage),
    'ALTER TABLE ' || target || ' ADD PRIMARY KEY (' || pg_temp.list(pg_temp.texts(saved -> 'key')) || ')',
    CASE WHEN current_setting('is_superuser')::boolean THEN 'ALTER TABLE ' || target || ' OWNER TO ' || to_regrole(quote_ident(saved ->> 'owner')) END])
  FROM pg_temp.requested WHERE "isCopy" AND mode = 'create';

  INSERT INTO pg_temp.pending_keys
  SELECT DISTINCT k.* FROM pg_temp.requested, jsonb_populate_recordset(NULL::pg_temp.pending_keys, saved -> 'foreignKeys') k
  WHERE mode = 'create' AND NOT "isCopy"
    AND child_columns <@ ARRAY(SELECT attname::text FROM pg_attribute WHERE attrelid = to_regclass(child))
    AND NOT EXISTS (SELECT FROM pg_constraint WHERE conrelid = to_regclass(child) AND conname = k.name);
  UPDATE pg_temp.pending_keys SET child_id = to_regclass(child), parent_id = to_regclass(parent) WHERE true;

  SELECT pg_temp.suspend(array_agg(format('ALTER TABLE %s NO FORCE ROW LEVEL SECURITY', id::regclass)),
    array_agg(format('ALTER TABLE %s FORCE ROW LEVEL SECURITY', id::regclass)))
  FROM pg_temp.loads, unnest(tree) id WHERE mode = 'create' AND row_security_active(id);
$$;
