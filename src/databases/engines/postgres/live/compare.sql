-- Functions that compare saved rows with present ones, and find obstacles. They change no table of the user. It needs migrate.sql.
CREATE FUNCTION pg_temp.rows_text(count bigint) RETURNS text LANGUAGE sql AS $$
  SELECT to_char(count, 'FM999,999,999,999') || CASE count WHEN 1 THEN ' row' ELSE ' rows' END
$$;
CREATE FUNCTION pg_temp.short(name text) RETURNS text LANGUAGE sql AS $$ SELECT regexp_replace(name, '^public\.', '') $$;
CREATE FUNCTION pg_temp.source_of(id oid) RETURNS text LANGUAGE sql AS $$ SELECT source FROM pg_temp.relations WHERE oid = id $$;

CREATE FUNCTION pg_temp.missing_rows(stage text, source text, same_key text) RETURNS text LANGUAGE sql AS $$
  SELECT format('%s s WHERE NOT EXISTS (SELECT FROM %s t WHERE %s)', stage, source, same_key)
$$;

-- Returns a RowChanges.
CREATE FUNCTION pg_temp.changes(load_number int) RETURNS jsonb LANGUAGE plpgsql AS $$
DECLARE
  l pg_temp.all_loads := (SELECT a FROM pg_temp.all_loads a WHERE number = load_number);
  saved bigint := pg_temp.count_of('%s', l.stage);
  present bigint := pg_temp.count_of('%s', l.source);
  missing bigint := saved;
  changed bigint := 0;
BEGIN
  IF NOT l.has_fitting_columns THEN
    RETURN jsonb_build_object('saved', saved, 'now', present);
  ELSIF l."isRelated" THEN
    missing := pg_temp.count_of('%s', pg_temp.missing_rows(l.stage, l.source, l.same_key));
    changed := pg_temp.count_of('%s s, %s t WHERE %s AND (%s)', l.stage, l.source, l.same_key,
      (SELECT coalesce(string_agg(condition, ' OR '), 'false') FROM pg_temp.cleared_references(load_number)));
  ELSIF present > 0 AND l.key IS NULL THEN
    missing := pg_temp.count_of('(SELECT ROW(%1$s)::text FROM %2$s EXCEPT ALL SELECT ROW(%1$s)::text FROM %3$s) s',
      pg_temp.list(l.written), l.stage, l.source);
  ELSIF present > 0 THEN
    missing := pg_temp.count_of('%s', pg_temp.missing_rows(l.stage, l.source, l.same_key));
    changed := pg_temp.count_of('%s s, %s t WHERE %s AND %s', l.stage, l.source, l.same_key, l.differs);
  END IF;
  RETURN jsonb_build_object('saved', saved, 'now', present, 'missing', missing, 'changed', changed,
    'newer', greatest(0, present - saved + missing));
END $$;

-- Returns a query for some columns of the rows that any table would have after the loads.
CREATE FUNCTION pg_temp.future(id oid, wanted text[]) RETURNS text LANGUAGE sql AS $$
  SELECT string_agg(format('SELECT %s FROM %s', pg_temp.list(wanted), part), ' UNION ALL ') FROM (
    SELECT format('%s WHERE tableoid <> ALL (%L)', pg_temp.source_of(id), replaced)
    FROM (SELECT ARRAY(SELECT unnest(tree) FROM pg_temp.loads WHERE mode <> 'add') AS replaced) r WHERE id <> ALL (replaced)
    UNION ALL
    SELECT concat_ws(' AND ', CASE mode WHEN 'add' THEN pg_temp.missing_rows(stage, source, same_key) ELSE stage || ' WHERE true' END,
      CASE WHEN id <> oid AND id = ANY (tree) THEN pg_get_partition_constraintdef(id) END)
    FROM pg_temp.loads WHERE id = ANY (family)) parts (part)
$$;

-- Returns a query for the values that a table has now, and would no longer have.
CREATE FUNCTION pg_temp.vanishing(id oid, wanted text[]) RETURNS text LANGUAGE sql AS $$
  SELECT format('SELECT %s FROM %s EXCEPT (%s)', pg_temp.list(wanted), pg_temp.source_of(id), pg_temp.future(id, wanted))
$$;

-- Returns the columns that a deletion has set to NULL or to their default, each with a condition for the rows whose parents come back.
CREATE FUNCTION pg_temp.cleared_references(load_number int) RETURNS TABLE (name text, condition text) LANGUAGE sql AS $$
  SELECT cleared, string_agg(format('(%s AND (%s) IN ((%s) EXCEPT SELECT %s FROM %s))',
    CASE WHEN definition ~ ' ON DELETE SET DEFAULT' AND expression IS NOT NULL THEN format('t.%I = (%s)', cleared, expression)
      ELSE format('pg_catalog.num_nulls(%s) > 0', pg_temp.list(child_columns, 't.')) END,
    pg_temp.list(child_columns, 's.'),
    pg_temp.future(parent_id, parent_columns), pg_temp.list(parent_columns), pg_temp.source_of(parent_id)), ' OR ')
  FROM pg_temp.loads l JOIN pg_temp.foreign_keys ON child_id = l.oid, unnest(child_columns) cleared, pg_temp.present_columns c
  WHERE number = load_number AND "isRelated" AND key IS NOT NULL AND definition ~ ' ON DELETE SET '
    AND (c.attrelid, c.name) = (l.oid, cleared)
    AND parent_id IN (SELECT unnest(family) FROM pg_temp.loads)
  GROUP BY cleared
$$;

CREATE FUNCTION pg_temp.count_orphans(child oid, child_columns text[], parent oid, parent_columns text[]) RETURNS bigint LANGUAGE sql AS $$
  SELECT pg_temp.count_of('(%1$s) c WHERE (%2$s) IS NOT NULL AND NOT EXISTS (SELECT FROM (%3$s) p WHERE (%4$s) = (%2$s))',
    pg_temp.future(child, child_columns), pg_temp.list(child_columns, 'c.'),
    pg_temp.future(parent, parent_columns), pg_temp.list(parent_columns, 'p.'))
$$;

CREATE TYPE pg_temp.obstacle AS (number int, code text, text text, tables text[]);

-- With one of these, the rows can't be compared.
CREATE FUNCTION pg_temp.table_obstacles() RETURNS SETOF pg_temp.obstacle LANGUAGE sql AS $$
  SELECT number, code, format(text, pg_temp.short(name), unmatched), NULL::text[]
  FROM pg_temp.all_loads l, pg_temp.unmatched_columns(l) unmatched, LATERAL (VALUES
    (relkind NOT IN ('r', 'p') OR is_hypertable, 'lacks', '%s is not an ordinary table now.'),
    (unmatched IS NOT NULL, 'columnsChanged', '%s had no key, so its rows would lose their values in the new columns: %s.'),
    (mode = 'add' AND key IS NULL AND NOT "isRelated", 'noKey', '%s has no key that shows which rows are missing.')) cases (applies, code, text)
  WHERE applies AND NOT "isCovered"
  UNION ALL
  SELECT number, 'columnsChanged', text, NULL FROM pg_temp.column_findings WHERE is_obstacle
$$;

CREATE FUNCTION pg_temp.row_obstacles(l pg_temp.loads) RETURNS SETOF pg_temp.obstacle LANGUAGE plpgsql AS $$
DECLARE
  all_columns text[] := ARRAY(SELECT jsonb_array_elements(l.columns) ->> 'name');
  rule record;
  broken bigint;
BEGIN
  FOR rule IN
    SELECT 'duplicates' AS code, indrelid AS id, 'the unique index ' || pg_temp.short(indexrelid::regclass::text) AS title,
      format('%s AND (%s OR (%s) IS NOT NULL) GROUP BY %3$s HAVING count(*) > 1', coalesce(pg_get_expr(indpred, indrelid), 'true'),
        coalesce(to_jsonb(i) ->> 'indnullsnotdistinct', 'false'),
        (SELECT string_agg(format('coalesce(%s)', pg_get_indexdef(indexrelid, k, false)), ', ') FROM generate_series(1, indnkeyatts) k)) AS condition
    FROM pg_index i WHERE indrelid = l.oid AND indisunique AND indisvalid
    UNION ALL
    SELECT 'columnsChanged', conrelid, 'the constraint ' || conname, format('NOT (%s)', pg_get_expr(conbin, conrelid))
    FROM pg_constraint WHERE conrelid = l.oid AND contype = 'c' AND convalidated AND 0 < ALL (conkey)
    UNION ALL
    SELECT 'columnsChanged', attrelid, 'NOT NULL', format('pg_catalog.num_nulls(%s) > 0', string_agg(quote_ident(attname), ') + pg_catalog.num_nulls('))
    FROM pg_attribute WHERE attrelid = l.oid AND attnum > 0 AND attnotnull
      AND attname NOT IN (SELECT name FROM pg_temp.added_columns WHERE number = l.number) GROUP BY attrelid
    UNION ALL
    SELECT 'columnsChanged', l.oid, format('NOT NULL, because the new column %s has no default', name), format('pg_catalog.num_nulls(%I) > 0', name)
    FROM pg_temp.added_columns WHERE number = l.number AND attnotnull AND NOT draws_numbers
  LOOP
    broken := pg_temp.count_of('(%s) f WHERE %s', pg_temp.future(rule.id, all_columns), rule.condition);
    CONTINUE WHEN broken = 0;
    RETURN NEXT (l.number, rule.code, format('%s of %s would violate %s.', pg_temp.rows_text(broken), pg_temp.short(l.name), rule.title), NULL)::pg_temp.obstacle;
  END LOOP;
END $$;

CREATE FUNCTION pg_temp.key_obstacles(l pg_temp.loads) RETURNS SETOF pg_temp.obstacle LANGUAGE plpgsql AS $$
DECLARE
  k pg_temp.pending_keys;
  broken bigint;
  sentence text;
BEGIN
  FOR k IN SELECT * FROM (TABLE pg_temp.foreign_keys UNION ALL TABLE pg_temp.pending_keys) keys WHERE ARRAY[child_id, parent_id] && l.family LOOP
    IF k.parent_id IS NULL THEN
      RETURN NEXT (l.number, 'foreignKeys', format('%s refers to %s, which is missing.', pg_temp.short(l.name), pg_temp.short(k.parent_name)),
        ARRAY[k.parent_name])::pg_temp.obstacle;
      CONTINUE;
    ELSIF k.child_id = ANY (l.family) AND k.is_valid THEN
      broken := pg_temp.count_orphans(k.child_id, k.child_columns, k.parent_id, k.parent_columns);
    ELSE
      CONTINUE WHEN l.mode <> 'replace' OR k.parent_id <> ALL (l.family);
      -- The other table may be large.
      CONTINUE WHEN pg_temp.count_of('(%s) p', pg_temp.vanishing(k.parent_id, k.parent_columns)) = 0;
      broken := pg_temp.count_of('(%s) c WHERE (%s) IN (%s)', pg_temp.future(k.child_id, k.child_columns),
        pg_temp.list(k.child_columns), pg_temp.vanishing(k.parent_id, k.parent_columns));
    END IF;
    CONTINUE WHEN broken = 0;
    sentence := format('%s of %s would refer to missing rows of %s (foreign key %s).',
      pg_temp.rows_text(broken), pg_temp.short(k.child_name), pg_temp.short(k.parent_name), k.name);
    IF pg_temp.given('isSafetyBackup')::boolean THEN
      INSERT INTO pg_temp.broken_keys VALUES (l.number, sentence || ' No row is deleted for that, and the key then checks only new rows.', k);
      CONTINUE;
    END IF;
    RETURN NEXT (l.number, 'foreignKeys', sentence,
      ARRAY(SELECT unnest(ARRAY[k.child_name, k.parent_name]) EXCEPT SELECT name FROM pg_temp.loads))::pg_temp.obstacle;
  END LOOP;
END $$;

CREATE FUNCTION pg_temp.obstacles() RETURNS SETOF pg_temp.obstacle LANGUAGE plpgsql AS $$
BEGIN
  RETURN QUERY SELECT * FROM pg_temp.table_obstacles();
  IF FOUND THEN RETURN; END IF;
  RETURN QUERY SELECT o.* FROM pg_temp.loads l, pg_temp.row_obstacles(l) o WHERE mode <> 'create';
  RETURN QUERY SELECT o.* FROM pg_temp.loads l, pg_temp.key_obstacles(l) o;
END $$;
