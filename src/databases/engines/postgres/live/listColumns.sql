-- Prints the tables whose rows are all in a dump of the current database, as checksums.ts describes them.
SELECT coalesce(jsonb_agg(jsonb_build_object('relation', c.oid::regclass::text, 'encoding', current_setting('server_encoding'),
  'columns', ARRAY(SELECT jsonb_build_object('name', attname) FROM pg_attribute WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped))), '[]')
FROM pg_class c
WHERE relkind = 'r' AND relnamespace::regnamespace::text !~ '^(pg_|information_schema$|_timescaledb)'
  AND NOT EXISTS (SELECT FROM pg_depend WHERE (classid, objid, deptype) = (c.tableoid, c.oid, 'e'));
