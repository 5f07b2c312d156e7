-- Creates the temporary tables for the saved rows, and what compare.sql and write.sql share. It needs functions.sql.
CREATE TEMP VIEW relations AS :catalog_views TABLE relations;
CREATE TEMP VIEW foreign_keys AS :catalog_views TABLE foreign_keys;
CREATE TEMP VIEW sequences AS :catalog_views TABLE sequences;
CREATE TEMP TABLE requested AS SELECT * FROM jsonb_to_recordset(pg_temp.given('loads'))
  AS (number int, target text, stage text, mode text, "isCopy" boolean, "isCovered" boolean, saved jsonb);
-- The foreign keys that are added last, and the statements that switch on again what was switched off.
CREATE TEMP TABLE pending_keys (LIKE pg_temp.foreign_keys);
CREATE TEMP TABLE suspended (statement text);

-- The server may lack the types of a table that is not loaded.
SELECT format('CREATE TABLE %s (%s)', name, (
  SELECT string_agg(format('%I %s', c ->> 'name', CASE WHEN name IN (SELECT stage FROM pg_temp.requested) THEN c ->> 'type' ELSE 'text' END), ', ')
  FROM jsonb_array_elements(columns) c))
FROM jsonb_to_recordset(pg_temp.given('stages')) AS (name text, columns jsonb) \gexec

CREATE FUNCTION pg_temp.list(columns text[], prefix text = '') RETURNS text LANGUAGE sql AS $$
  SELECT string_agg(prefix || quote_ident(name), ', ') FROM unnest(columns) name
$$;

-- Keys need the operators of extensions, and functions in constraints often count on the usual search path.
-- An operator of another user could run with our privileges.
SELECT concat_ws(', ', 'pg_catalog', string_agg(quote_ident(nspname), ', '), 'pg_temp') AS usual_path FROM pg_namespace n
WHERE (nspname = 'public' OR oid IN (SELECT extnamespace FROM pg_extension)) AND NOT EXISTS (
  SELECT FROM pg_operator JOIN pg_roles r ON r.oid = oprowner WHERE oprnamespace = n.oid AND NOT rolsuper AND rolname <> current_user) \gset
CREATE FUNCTION pg_temp.evaluate(query text, OUT result bigint) LANGUAGE plpgsql SET search_path = :usual_path AS $$
BEGIN
  EXECUTE query INTO result;
END $$;
CREATE FUNCTION pg_temp.count_of(template text, VARIADIC parts text[]) RETURNS bigint LANGUAGE sql AS $$
  SELECT pg_temp.evaluate(format('SELECT count(*) FROM (SELECT FROM %s) counted', format(template, VARIADIC parts)))
$$;

CREATE FUNCTION pg_temp.suspend(switch_off text[], switch_on text[]) RETURNS void LANGUAGE sql AS $$
  INSERT INTO pg_temp.suspended SELECT unnest(switch_on);
  SELECT pg_temp.run(switch_off);
$$;

-- The loads whose targets exist. In its conditions, s is a saved row and t a present one.
CREATE TEMP VIEW all_loads AS
SELECT q.*, r.*, written, updatable,
  ARRAY(SELECT unnest(tree) UNION SELECT relid FROM pg_partition_ancestors(r.oid)) AS family,
  columns @> (saved -> 'columns') AND columns <@ (saved -> 'columns') AS has_same_columns,
  format('(%s) = (%s)', pg_temp.list(key, 's.'), pg_temp.list(key, 't.')) AS same_key,
  format('ROW(%s)::text <> ROW(%s)::text', pg_temp.list(written, 's.'), pg_temp.list(written, 't.')) AS differs
FROM pg_temp.requested q JOIN pg_temp.relations r ON r.oid = to_regclass(target),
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
