-- Fills pg_temp.lost with the rows whose keys pg_temp.present_keys lacks, and with all that refer to them. Nobody may
-- write to the database, because a row is known by its address. It needs functions.sql and evaluate.sql.
CREATE TEMP TABLE ties AS :catalog_views
SELECT k.*, child.source AS child_source, parent.source AS parent_source, parent.tree AS parent_tree, deletes
FROM foreign_keys k JOIN relations child ON child.oid = child_id JOIN relations parent ON parent.oid = parent_id,
  LATERAL (SELECT definition !~ ' ON DELETE SET ' AS deletes) action
WHERE deletes OR child.key IS NOT NULL;
-- A row that is not gone has only lost its reference.
CREATE TEMP TABLE lost (name text, relation oid, place tid, is_gone boolean, round int, PRIMARY KEY (relation, place, is_gone));
ANALYZE pg_temp.present_keys;

DO $$
DECLARE
  root record;
  tie record;
  last_round int := 0;
BEGIN
  FOR root IN SELECT * FROM jsonb_to_recordset(pg_temp.given('roots')) AS (number int, source text, key text)
    WHERE number IN (SELECT number FROM pg_temp.present_keys)
  LOOP
    EXECUTE format('INSERT INTO pg_temp.lost SELECT NULL, t.tableoid, t.ctid, true, 0 FROM %s t
      WHERE NOT EXISTS (SELECT FROM pg_temp.present_keys p WHERE p.number = %s AND p.key = %s) ON CONFLICT DO NOTHING',
      root.source, root.number, root.key);
  END LOOP;
  WHILE EXISTS (SELECT FROM pg_temp.lost WHERE round = last_round AND is_gone) LOOP
    FOR tie IN SELECT * FROM pg_temp.ties WHERE parent_tree && ARRAY(SELECT DISTINCT relation FROM pg_temp.lost WHERE round = last_round AND is_gone) LOOP
      PERFORM pg_temp.evaluate(format('WITH added AS (
          INSERT INTO pg_temp.lost SELECT %L, c.tableoid, c.ctid, %L, %s FROM %s c WHERE (%s) IN (
            SELECT %s FROM %s p JOIN pg_temp.lost l ON (l.relation, l.place) = (p.tableoid, p.ctid) WHERE l.round = %s AND l.is_gone)
          ON CONFLICT DO NOTHING RETURNING 1) SELECT count(*) FROM added',
        tie.child_name, tie.deletes, last_round + 1, tie.child_source, pg_temp.list(tie.child_columns, 'c.'),
        pg_temp.list(tie.parent_columns, 'p.'), tie.parent_source, last_round));
    END LOOP;
    last_round := last_round + 1;
  END LOOP;
END $$;
ANALYZE pg_temp.lost;
