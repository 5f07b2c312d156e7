-- Functions that write the saved rows into their tables. It needs compare.sql.

-- Others queue behind a session that waits for a lock. So each attempt is short, and a failed one releases its locks.
CREATE FUNCTION pg_temp.retry_until_locked(statements text[]) RETURNS void LANGUAGE plpgsql SET lock_timeout = '100ms' AS $$
DECLARE
  deadline timestamptz;
BEGIN
  LOOP
    BEGIN
      PERFORM pg_temp.run(statements);
      RETURN;
    EXCEPTION WHEN lock_not_available OR deadlock_detected THEN
      deadline := coalesce(deadline, clock_timestamp() + make_interval(secs => pg_temp.given('lockSeconds')::float));
      IF clock_timestamp() >= deadline THEN RAISE 'canceling statement due to lock timeout'; END IF;
    END;
    PERFORM pg_sleep(0.1 + random() / 5);
  END LOOP;
END $$;

-- Keeps what key_obstacles() finds true until the commit, without a lock on another table.
CREATE FUNCTION pg_temp.lock_referenced_rows() RETURNS void LANGUAGE plpgsql AS $$
BEGIN
  PERFORM pg_temp.count_of('%s t WHERE (%s) IN (%s) FOR UPDATE OF t',
    pg_temp.source_of(parent_id), pg_temp.list(parent_columns), pg_temp.vanishing(parent_id, parent_columns))
  FROM pg_temp.loads JOIN pg_temp.foreign_keys ON parent_id = ANY (family) WHERE mode = 'replace';
  PERFORM pg_temp.count_of('%s t WHERE (%s) IN (SELECT %s FROM %s EXCEPT SELECT %3$s FROM %5$s) FOR KEY SHARE OF t',
    pg_temp.source_of(parent_id), pg_temp.list(parent_columns), pg_temp.list(child_columns), stage, source)
  FROM pg_temp.loads JOIN pg_temp.foreign_keys ON child_id = ANY (family);
END $$;

CREATE FUNCTION pg_temp.suspend_reactions(is_in_place boolean) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
  tables oid[] := ARRAY(SELECT unnest(tree) FROM pg_temp.loads);
  -- A replica skips the actions of foreign keys, but also the checks of deferrable indexes.
  is_replica boolean := current_setting('is_superuser')::boolean
    AND NOT EXISTS (SELECT FROM pg_index WHERE indrelid = ANY (tables) AND NOT indimmediate);
BEGIN
  IF current_setting('is_superuser')::boolean THEN
    PERFORM set_config('session_replication_role', CASE WHEN is_replica THEN 'replica' ELSE 'origin' END, true);
  END IF;
  PERFORM pg_temp.suspend(array_agg(format('ALTER TABLE ONLY %s DISABLE %s %I', id::regclass, kind, name)),
    array_agg(format('ALTER TABLE ONLY %s ENABLE %s %s %I', id::regclass, CASE state WHEN 'A' THEN 'ALWAYS' WHEN 'R' THEN 'REPLICA' END, kind, name)))
  FROM (SELECT 'TRIGGER', tgrelid, tgname, tgenabled FROM pg_trigger
      WHERE NOT EXISTS (SELECT FROM pg_constraint WHERE oid = tgconstraint AND contype <> 't')
    UNION ALL SELECT 'RULE', ev_class, rulename, ev_enabled FROM pg_rewrite) reactions (kind, id, name, state)
  WHERE id = ANY (tables) AND state::text IN ('A', CASE WHEN is_replica THEN 'R' ELSE 'O' END);

  -- Saved rows may be older than a constraint that is only for new rows.
  PERFORM pg_temp.suspend(array_agg(format('ALTER TABLE %s DROP CONSTRAINT %I', target, conname)),
    array_agg(format('ALTER TABLE %1$s ADD CONSTRAINT %2$I %3$s; COMMENT ON CONSTRAINT %2$I ON %1$s IS %4$L',
      target, conname, pg_get_constraintdef(c.oid), obj_description(c.oid, 'pg_constraint'))))
  FROM pg_temp.loads l JOIN pg_constraint c ON conrelid = l.oid
  WHERE CASE WHEN contype = 'c' AND NOT convalidated AND coninhcount = 0
    THEN pg_temp.count_of('%s WHERE NOT (%s)', stage, pg_get_expr(conbin, conrelid)) > 0 END;

  IF is_replica THEN RETURN; END IF;
  -- While rows keep their keys, an action finds no row. Even then, it would fire rules and triggers for statements.
  INSERT INTO pg_temp.pending_keys SELECT DISTINCT k.* FROM pg_temp.loads JOIN pg_temp.foreign_keys k ON parent_id = ANY (family)
  WHERE mode = 'replace' AND definition ~ ' ON (UPDATE|DELETE) ' AND (NOT is_in_place OR parent_columns IS DISTINCT FROM key
    OR child_id IN (SELECT tgrelid FROM pg_trigger WHERE tgtype & 1 = 0 UNION SELECT ev_class FROM pg_rewrite));
  PERFORM pg_temp.run(array_agg(format('ALTER TABLE %s DROP CONSTRAINT %I', child, name)))
  FROM pg_temp.pending_keys JOIN pg_constraint ON conrelid = child_id AND conname = name;
END $$;

-- In place, only the rows that differ are written, so the writers of other tables still find the rows that they refer to.
CREATE FUNCTION pg_temp.write_rows(is_in_place boolean) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
  l pg_temp.loads;
  steps text[];
  inserted text;
BEGIN
  PERFORM pg_temp.suspend_reactions(is_in_place);
  FOR l IN TABLE pg_temp.loads LOOP
    inserted := pg_temp.missing_rows(l.stage, l.source, l.same_key);
    IF l.mode = 'create' THEN
      inserted := l.stage;
    ELSIF l.mode = 'replace' AND is_in_place AND l.key IS NOT NULL THEN
      steps := steps || format('DELETE FROM %s t WHERE NOT EXISTS (SELECT FROM %s s WHERE %s)', l.source, l.stage, l.same_key);
      IF l.updatable IS NOT NULL THEN
        steps := steps || format('UPDATE %s t SET (%s) = ROW(%s) FROM %s s WHERE %s AND %s',
          l.source, pg_temp.list(l.updatable), pg_temp.list(l.updatable, 's.'), l.stage, l.same_key, l.differs);
      END IF;
    ELSIF l.mode = 'replace' THEN
      -- Those writers wait for this lock. Without it, they would find a deleted row and fail.
      EXECUTE format('LOCK %s IN EXCLUSIVE MODE', l.source);
      steps := steps || format('DELETE FROM %s WHERE true', l.source);
      inserted := l.stage;
    ELSE
      steps := steps || ARRAY(SELECT format('UPDATE %s t SET %s FROM %s s WHERE %s AND (%s)', l.source,
          string_agg(format('%1$I = CASE WHEN %2$s THEN s.%1$I ELSE t.%1$I END', name, condition), ', '),
          l.stage, l.same_key, string_agg(condition, ' OR '))
        FROM pg_temp.cleared_references(l.number) HAVING count(*) > 0);
    END IF;
    steps := steps || format('INSERT INTO %s %s OVERRIDING SYSTEM VALUE SELECT %s FROM %s',
      l.target, '(' || pg_temp.list(l.written) || ')', pg_temp.list(l.written), inserted);
  END LOOP;
  -- Foreign keys are checked at the end of a statement, so one statement needs no order of tables. The sum orders the steps.
  PERFORM pg_temp.evaluate(format('WITH %s SELECT %s', string_agg(format('step%s AS (%s RETURNING 1)', place, step), ', '),
    string_agg(format('(SELECT count(*) FROM step%s)', place), ' + ' ORDER BY place)))
  FROM unnest(steps) WITH ORDINALITY s (step, place);
  IF EXISTS (SELECT FROM pg_temp.requested
    WHERE CASE WHEN mode = 'replace' THEN NOT pg_temp.changes(number) @> '{"missing": 0, "changed": 0, "newer": 0}' END) THEN
    RAISE integrity_constraint_violation USING MESSAGE = 'The written rows differ from the saved ones.';
  END IF;
END $$;

-- A sequence never goes back, because its numbers may be in use elsewhere.
CREATE FUNCTION pg_temp.advance_sequences() RETURNS void LANGUAGE plpgsql AS $$
DECLARE
  s record;
  used bigint;
BEGIN
  FOR s IN SELECT * FROM pg_temp.loads l JOIN pg_temp.sequences ON attrelid IN (l.oid, pg_partition_root(l.oid)) LOOP
    FOR used IN
      SELECT (s.saved -> 'sequences' ->> s.attname)::bigint
      UNION ALL
      SELECT pg_temp.evaluate(format('SELECT pg_catalog.%1$s(%2$I)::bigint FROM %3$s WHERE %2$I BETWEEN %4$s AND %5$s',
        CASE WHEN s.seqincrement > 0 THEN 'max' ELSE 'min' END, name, source, s.seqmin, s.seqmax))
      -- A dropped sequence may have given out later numbers. A new row must not inherit the rows that refer to them.
      FROM (SELECT s.source, s.attname::text UNION SELECT child, child_columns[1] FROM pg_temp.pending_keys
        WHERE s.mode = 'create' AND parent_id = s.oid AND parent_columns = ARRAY[s.attname::text]) holders (source, name)
      WHERE (SELECT typcategory FROM pg_type WHERE oid = s.atttypid) = 'N'
    LOOP
      CONTINUE WHEN (used BETWEEN s.seqmin AND s.seqmax) IS NOT TRUE;
      EXECUTE format('SELECT setval(%1$L, $1) FROM %1$s WHERE $1 %2$s last_value OR ($1 = last_value AND NOT is_called)',
        s.sequence, CASE WHEN s.seqincrement > 0 THEN '>' ELSE '<' END) USING used;
    END LOOP;
  END LOOP;
END $$;

-- From here until the commit, nobody else changes the existing tables. Other sessions can still read them.
CREATE FUNCTION pg_temp.hold_writers() RETURNS void LANGUAGE plpgsql AS $$
BEGIN
  PERFORM pg_temp.run(array_agg(format('LOCK %s IN %s MODE', source,
    CASE WHEN mode = 'replace' AND key IS NULL THEN 'EXCLUSIVE' ELSE 'SHARE ROW EXCLUSIVE' END))) FROM pg_temp.loads;
  IF EXISTS (SELECT FROM pg_temp.table_obstacles()) THEN RETURN; END IF;
  PERFORM pg_temp.fill_new_columns(false);
  -- A transaction that locks a row and then waits for its table would keep us from writing that row.
  PERFORM pg_temp.lock_referenced_rows();
  PERFORM pg_temp.count_of('%s t WHERE NOT EXISTS (SELECT FROM %s s WHERE %s AND NOT (%s)) FOR NO KEY UPDATE OF t', source, stage, same_key, differs)
  FROM pg_temp.loads WHERE mode = 'replace' AND key IS NOT NULL;
END $$;

-- They come back only for new rows. Until then, they must not delete the rows that break them.
CREATE FUNCTION pg_temp.postpone_broken_keys() RETURNS void LANGUAGE sql AS $$
  DELETE FROM pg_temp.pending_keys WHERE (child, name) IN (SELECT (key).child, (key).name FROM pg_temp.broken_keys);
  INSERT INTO pg_temp.pending_keys SELECT DISTINCT (key).* FROM pg_temp.broken_keys;
  UPDATE pg_temp.pending_keys SET is_valid = false WHERE (child, name) IN (SELECT (key).child, (key).name FROM pg_temp.broken_keys);
  SELECT pg_temp.run(array_agg(format('ALTER TABLE %s DROP CONSTRAINT IF EXISTS %I', (key).child, (key).name))) FROM pg_temp.broken_keys;
$$;

CREATE TEMP TABLE counts (number int, count bigint);
CREATE FUNCTION pg_temp.write_tables() RETURNS void LANGUAGE plpgsql AS $$
DECLARE
  refusal text;
BEGIN
  PERFORM pg_temp.run(array_agg(format('LOCK %s IN SHARE ROW EXCLUSIVE MODE', source))) FROM pg_temp.loads;
  PERFORM pg_temp.fill_new_columns(true);
  PERFORM pg_temp.lock_referenced_rows() WHERE NOT EXISTS (SELECT FROM pg_temp.table_obstacles());
  refusal := (SELECT string_agg(DISTINCT text, ' ') FROM pg_temp.obstacles());
  IF refusal IS NOT NULL THEN RAISE '%', refusal; END IF;
  PERFORM pg_temp.postpone_broken_keys();
  SET CONSTRAINTS ALL IMMEDIATE;
  BEGIN
    PERFORM pg_temp.write_rows(true);
  EXCEPTION WHEN integrity_constraint_violation THEN
    -- UPDATE can't swap unique values, or set an identity.
    PERFORM pg_temp.write_rows(false);
  END;
  -- The server has computed the generated columns again.
  PERFORM pg_temp.require_values(source, saved, 'A copy under another name gets the saved values.')
  FROM pg_temp.loads l WHERE mode = 'create' AND EXISTS (SELECT FROM pg_temp.present_columns WHERE attrelid = l.oid AND is_generated);
  PERFORM pg_temp.advance_sequences();
  INSERT INTO pg_temp.counts SELECT number, pg_temp.count_of('%s', source) FROM pg_temp.all_loads;
  PERFORM pg_temp.run(array_agg(statement)) FROM pg_temp.suspended;
END $$;

-- After the commit, a failure is only reported.
CREATE TEMP TABLE problems (tables oid[], text text);
CREATE FUNCTION pg_temp.attempt(statement text, tables oid[], problem text) RETURNS void LANGUAGE plpgsql SET search_path = :usual_path AS $$
BEGIN
  EXECUTE statement;
EXCEPTION WHEN OTHERS THEN
  INSERT INTO pg_temp.problems VALUES (tables, pg_catalog.format('%s: %s.', problem, SQLERRM));
END $$;
