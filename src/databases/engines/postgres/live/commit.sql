-- Ends the transaction of begin.sql, and prints the rows and problems of each load. It needs write.sql.
SELECT pg_temp.adopt(:'former', false) WHERE :'is_superuser' AND pg_temp.given('isOtherServer')::boolean;
SELECT pg_temp.run(array_agg(granting)) FROM pg_temp.withheld;
-- Adding a foreign key locks both tables, so it reads no row and the commit follows at once. Before version 18, the key
-- of a partitioned table must be valid from the start.
SELECT pg_temp.retry_until_locked(array_agg(format('ALTER TABLE %1$s ADD CONSTRAINT %2$I %3$s %4$s; COMMENT ON CONSTRAINT %2$I ON %1$s IS %5$L',
  child, name, definition, CASE WHEN relkind = 'r' OR :SERVER_VERSION_NUM >= 180000 THEN 'NOT VALID' END, comment)))
FROM pg_temp.pending_keys JOIN pg_class ON oid = child_id \; COMMIT;
\echo 'committed\tyes'

SET lock_timeout = :'lock_timeout';
SELECT format('SELECT pg_temp.attempt(%L, %L, %L)', format('ALTER TABLE %s VALIDATE CONSTRAINT %I', child, name),
  ARRAY[child_id, parent_id], format('The foreign key %s is valid only for new rows', name))
FROM pg_temp.pending_keys WHERE is_valid \gexec
SELECT format('SELECT pg_temp.attempt(%L, %L, %L)', 'REFRESH MATERIALIZED VIEW ' || relation, ARRAY[target::regclass::oid], format('The %s is empty', title))
FROM jsonb_to_recordset(pg_temp.given('dependents')) AS (target text, relation text, title text, "needsRefresh" boolean)
WHERE "needsRefresh" AND to_regclass(relation) IS NOT NULL ORDER BY to_regclass(relation)::oid \gexec
INSERT INTO pg_temp.problems SELECT ARRAY[target::regclass::oid], format('The %s did not come back. Create it again.', title)
FROM jsonb_to_recordset(pg_temp.given('dependents')) AS (target text, title text, address jsonb)
WHERE title IS NOT NULL AND NOT pg_temp.has_object(address);
SELECT format('SELECT pg_temp.attempt(%L, NULL, NULL)', 'ANALYZE (SKIP_LOCKED) ' || target) FROM pg_temp.loads \gexec

SELECT jsonb_agg(jsonb_strip_nulls(jsonb_build_object('rows', count,
  'problem', (SELECT string_agg(DISTINCT text, ' ') FROM pg_temp.problems WHERE tables && family))) ORDER BY number)
FROM pg_temp.counts JOIN pg_temp.all_loads USING (number);
