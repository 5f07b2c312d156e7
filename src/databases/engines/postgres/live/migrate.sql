-- Gives the saved rows the columns that their tables have now. It needs stage.sql.
CREATE TEMP VIEW present_columns AS
SELECT attrelid, attnum AS place, attname::text AS name, format_type(atttypid, atttypmod) AS type, attnotnull, attgenerated <> '' AS is_generated,
  CASE WHEN attidentity <> '' THEN format('nextval(%L)', pg_get_serial_sequence(attrelid::regclass::text, attname))
    ELSE pg_get_expr(adbin, adrelid) END AS expression
FROM pg_attribute LEFT JOIN pg_attrdef ON (adrelid, adnum) = (attrelid, attnum) WHERE attnum > 0 AND NOT attisdropped;

-- An added column has no saved type, and a dropped one no type. The gap counts the kept columns before it.
CREATE TEMP TABLE changed_columns AS
SELECT l.number, l.name AS table_name, l.stage, c.* FROM pg_temp.all_loads l, LATERAL (
  SELECT name, s.type AS saved_type, p.type, attnotnull, is_generated, expression, (expression ~ '\mnextval\(') IS TRUE AS draws_numbers,
    CASE WHEN p.type IS NULL THEN count(s.type || p.type) OVER (ORDER BY s.place) ELSE count(s.type || p.type) OVER (ORDER BY p.place) END AS gap
  FROM ROWS FROM (jsonb_to_recordset(l.saved -> 'columns') AS (name text, type text)) WITH ORDINALITY s (name, type, place)
    FULL JOIN (SELECT * FROM pg_temp.present_columns WHERE attrelid = l.oid) p USING (name)) c
WHERE l.mode <> 'create' AND l.relkind IN ('r', 'p') AND c.saved_type IS DISTINCT FROM c.type;
CREATE TEMP VIEW added_columns AS SELECT * FROM pg_temp.changed_columns WHERE saved_type IS NULL AND NOT is_generated;

-- Changes the type of a saved column, unless a value would not come through the way there and back.
CREATE FUNCTION pg_temp.convert(c pg_temp.changed_columns) RETURNS boolean LANGUAGE plpgsql AS $$
DECLARE
  staged_type text := (SELECT type FROM pg_temp.present_columns WHERE attrelid = c.stage::regclass AND name = c.name);
  detour text;
BEGIN
  -- Only the application knows the zone that a time had, or should get.
  IF (c.saved_type ~ 'with time zone') <> (c.type ~ 'with time zone') THEN RETURN false; END IF;
  FOREACH detour IN ARRAY ARRAY['', '::text'] LOOP
    BEGIN
      -- jsonb loses only the spaces and the order of keys.
      IF (c.saved_type, c.type) <> ('json', 'jsonb') AND pg_temp.count_of(
        $query$%s WHERE pg_catalog.format('%%L', %2$I) <> pg_catalog.format('%%L', %2$I%3$s::%4$s%3$s::%5$s)$query$,
        c.stage, c.name, detour, c.type, staged_type) > 0
      THEN RETURN false; END IF;
      EXECUTE format('ALTER TABLE %s ALTER %2$I TYPE %3$s USING %2$I%4$s::%3$s', c.stage, c.name, c.type, detour);
      RETURN true;
    EXCEPTION WHEN cannot_coerce THEN CONTINUE;
      WHEN data_exception OR integrity_constraint_violation THEN RETURN false;
    END;
  END LOOP;
  RETURN false;
END $$;

CREATE FUNCTION pg_temp.keeps_a_column(load_number bigint) RETURNS boolean LANGUAGE sql AS $$
  SELECT EXISTS (SELECT FROM pg_temp.all_loads l, jsonb_to_recordset(l.saved -> 'columns') AS s (name text), pg_temp.present_columns p
    WHERE l.number = load_number AND p.attrelid = l.oid AND p.name = s.name)
$$;

DO $$
DECLARE
  c pg_temp.changed_columns;
  finding text;
  is_obstacle boolean;
  new_name text;
BEGIN
  FOR c IN TABLE pg_temp.changed_columns LOOP
    is_obstacle := false;
    IF c.saved_type IS NULL THEN
      EXECUTE format('ALTER TABLE %s ADD %I %s', c.stage, c.name, c.type);
      finding := CASE WHEN c.is_generated THEN 'The new column %s is computed.'
        WHEN c.draws_numbers THEN 'The new column %s keeps its values, and rows that come back get new numbers.'
        WHEN c.expression IS NOT NULL THEN 'The new column %s keeps its values, and rows that come back get its default.'
        WHEN c.attnotnull THEN 'The new column %s keeps its values.'
        ELSE 'The new column %s keeps its values, and rows that come back get NULL.' END;
    ELSIF c.type IS NULL THEN
      new_name := (SELECT min(name) FROM pg_temp.added_columns WHERE (number, gap, type) = (c.number, c.gap, c.saved_type));
      is_obstacle := new_name IS NOT NULL OR NOT pg_temp.keeps_a_column(c.number);
      finding := CASE WHEN new_name IS NOT NULL THEN 'The column %s may have been renamed to %3$s, which would not get its saved values.'
        WHEN is_obstacle THEN 'The table lacks the column %s, and has no other saved column, so its rows would be empty.'
        ELSE 'The column %s was dropped, so its saved values are left out.' END;
    ELSE
      is_obstacle := NOT pg_temp.convert(c);
      finding := CASE WHEN is_obstacle THEN 'The column %s is %s now, which would change its saved values.'
        ELSE 'The column %s gets its saved values as %s.' END;
    END IF;
    INSERT INTO pg_temp.column_findings VALUES (c.number, is_obstacle, format(finding, c.name, c.type, new_name));
  END LOOP;
END $$;

CREATE FUNCTION pg_temp.has_saved_key(l pg_temp.all_loads) RETURNS boolean LANGUAGE sql AS $$
  SELECT l.key IS NOT NULL AND NOT l.key && ARRAY(SELECT name FROM pg_temp.added_columns WHERE number = l.number)
$$;

-- No rollback takes back the numbers of a sequence, so only the load itself draws them.
CREATE FUNCTION pg_temp.fill_new_columns(may_draw_numbers boolean) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
  l pg_temp.all_loads;
  defaults text;
  present_values text;
  assignment text;
  updating constant text := 'WITH updated AS (UPDATE %s s SET %s %s RETURNING 1) SELECT count(*) FROM updated';
BEGIN
  FOR l IN SELECT * FROM pg_temp.all_loads WHERE has_fitting_columns AND number IN (SELECT number FROM pg_temp.changed_columns) LOOP
    SELECT string_agg(format('%I = %s', name, coalesce(CASE WHEN may_draw_numbers OR NOT draws_numbers THEN expression END, 'DEFAULT')), ', '),
      string_agg(format('%1$I = t.%1$I', name), ', ')
    INTO defaults, present_values FROM pg_temp.added_columns WHERE number = l.number;
    IF defaults IS NOT NULL AND pg_temp.has_saved_key(l) THEN
      PERFORM pg_temp.evaluate(format(updating, l.stage, defaults, format('WHERE NOT EXISTS (SELECT FROM %s t WHERE %s)', l.source, l.same_key)));
      PERFORM pg_temp.evaluate(format(updating, l.stage, present_values, format('FROM %s t WHERE %s', l.source, l.same_key)));
    ELSIF defaults IS NOT NULL THEN
      PERFORM pg_temp.evaluate(format(updating, l.stage, defaults, 'WHERE true'));
    END IF;
    -- Indexes and checks may use them.
    FOR assignment IN SELECT format('%I = %s', name, expression) FROM pg_temp.present_columns WHERE attrelid = l.oid AND is_generated LOOP
      PERFORM pg_temp.evaluate(format(updating, l.stage, assignment, 'WHERE true'));
    END LOOP;
  END LOOP;
END $$;

-- Without a key, the values of a new column can't stay with their rows.
CREATE FUNCTION pg_temp.unmatched_columns(l pg_temp.all_loads) RETURNS text LANGUAGE sql AS $$
  SELECT string_agg(name, ', ') FROM pg_temp.added_columns
  WHERE CASE WHEN number = l.number AND NOT pg_temp.has_saved_key(l) AND NOT (l."isRelated" AND l.key IS NULL) THEN pg_temp.count_of(
    $query$%s WHERE pg_catalog.format('%%L', %I) <> pg_catalog.format('%%L', %s)$query$,
    l.source, name, CASE WHEN draws_numbers OR expression IS NULL THEN 'NULL' ELSE format('(%s)::%s', expression, type) END) > 0 END
$$;
