-- Prints the tables of which a file is missing: their own, or that of their long values, an index or a partition.
WITH RECURSIVE parts(part, whole) AS (
  SELECT indexrelid, indrelid FROM pg_index
  UNION ALL SELECT reltoastrelid, oid FROM pg_class
  UNION ALL SELECT inhrelid, inhparent FROM pg_inherits
), lacking(id) AS (
  SELECT oid FROM pg_class
  WHERE relpersistence <> 't' AND pg_relation_filepath(oid) IS NOT NULL
    AND (pg_stat_file(pg_relation_filepath(oid), true)).size IS NULL
  UNION SELECT whole FROM lacking JOIN parts ON part = id
)
SELECT coalesce(json_agg(nspname || '.' || relname), '[]')
FROM lacking JOIN pg_class c ON c.oid = id JOIN pg_namespace n ON n.oid = relnamespace
WHERE relkind IN ('r', 'p', 'm');
