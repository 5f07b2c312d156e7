-- Prints the rows, obstacles, notes and losses of each load, and takes back the definitions that were tried. It needs compare.sql.
SELECT pg_temp.fill_new_columns(false);
CREATE TEMP TABLE obstacles AS SELECT * FROM pg_temp.obstacles();
WITH RECURSIVE readers (number, id) AS (
  SELECT number, unnest(family) FROM pg_temp.loads
  UNION
  SELECT number, ev_class FROM readers JOIN pg_depend ON (refclassid, refobjid) = ('pg_class'::regclass, id)
    JOIN pg_rewrite r ON (r.tableoid, r.oid, rulename) = (classid, objid, '_RETURN')
), notes (number, text) AS (
  SELECT number, format('The materialized view %s keeps its rows until you refresh it.', pg_temp.short(name))
  FROM readers JOIN pg_temp.relations ON oid = id WHERE relkind = 'm'
  UNION ALL
  SELECT DISTINCT number, text FROM pg_temp.loads JOIN pg_temp.schema_notes USING (schema)
  UNION ALL
  SELECT number, text FROM pg_temp.column_findings WHERE NOT is_obstacle
  UNION ALL
  SELECT min(number), text FROM pg_temp.broken_keys GROUP BY text
  UNION ALL
  -- A publication of all tables includes a new one at once.
  SELECT number, 'Its rows go to the subscribers, which stop unless they have an empty table of that name.' FROM pg_temp.loads l
  WHERE mode = 'create' AND EXISTS (SELECT FROM pg_replication_slots WHERE database = current_database() AND plugin = 'pgoutput')
    AND EXISTS (SELECT FROM pg_publication_tables WHERE format('%I.%I', schemaname, tablename) = l.relation)
  UNION ALL
  -- These rows are orphans already, so they are no reason to leave the table missing.
  SELECT number, format('The foreign key %s comes back only for new rows, because the backup lacks the keys of %s of %s.',
    k.name, pg_temp.rows_text(orphans), pg_temp.short(child_name))
  FROM pg_temp.loads JOIN pg_temp.pending_keys k ON parent_id = ANY (tree) AND is_valid,
    pg_temp.count_orphans(child_id, child_columns, parent_id, parent_columns) orphans
  WHERE orphans > 0 AND NOT EXISTS (TABLE pg_temp.obstacles)
), losses (number, text) AS (
  SELECT number, format('The large objects of %s are missing for %s. Only the whole database has them.', name, pg_temp.rows_text(lacking))
  FROM (SELECT number, stage, name FROM pg_temp.requested, jsonb_to_recordset(saved -> 'columns') AS c (name text, type text)
      WHERE type ~ '^oid$|[.]lo$' OFFSET 0) pointers,
    pg_temp.count_of('%s s WHERE s.%I::oid <> 0 AND NOT EXISTS (SELECT FROM pg_largeobject_metadata WHERE oid = s.%2$I::oid)', stage, name) lacking
  WHERE lacking > 0
)
SELECT jsonb_agg(jsonb_build_object('rows', pg_temp.changes(number),
  'obstacles', ARRAY(SELECT to_jsonb(o) FROM pg_temp.obstacles o WHERE number = q.number),
  'losses', ARRAY(SELECT text FROM losses WHERE number = q.number),
  'notes', ARRAY(SELECT text FROM notes WHERE number = q.number)) ORDER BY number)
FROM pg_temp.requested q;
ROLLBACK;
