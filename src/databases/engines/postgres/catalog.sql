-- Prints the current database, its tables with estimates of their rows and bytes, and warnings for a restore of its files.
-- It takes no lock, so it never waits for a migration. It needs a superuser.
SELECT 'database', translate(current_database(), E'\t', ' ') WHERE current_database() <> 'template1';
SELECT 'table', translate(current_database(), E'\t', ' '), translate(nspname || '.' || relname, E'\t\r\n', '   '),
  -- An unlogged table with pages and without statistics must not pass as empty.
  greatest(pg_stat_get_live_tuples(c.oid), (relpersistence = 'u' AND pg_stat_get_tuples_inserted(c.oid) = 0
    AND (pg_stat_file(pg_relation_filepath(c.oid), true)).size > 0)::int),
  greatest(relpages::bigint * 8192, (pg_stat_file(pg_relation_filepath(c.oid), true)).size),
  relpersistence,
  -- Each partitioned table above it is a further column.
  CASE WHEN c.oid IN (SELECT inhrelid FROM pg_inherits) THEN (
    WITH RECURSIVE above(id) AS (SELECT c.oid UNION SELECT inhparent FROM pg_inherits JOIN above ON inhrelid = id)
    SELECT string_agg(translate(s.nspname || '.' || p.relname, E'\t\r\n', '   '), E'\t')
    FROM above JOIN pg_class p ON p.oid = id JOIN pg_namespace s ON s.oid = p.relnamespace WHERE p.relkind = 'p') END
FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
WHERE relkind = 'r' AND relpersistence <> 't' AND nspname NOT IN ('pg_catalog', 'information_schema');
SELECT 'warning', 'It archives its log. Unless the archive gets a new .history file after the restore, give the server an empty archive.'
WHERE current_setting('archive_mode') <> 'off' AND NOT pg_is_in_recovery();
-- Patroni creates the slots again.
SELECT (pg_stat_file('patroni.dynamic.json', true)).size IS NULL AS is_unmanaged \gset
SELECT DISTINCT 'warning', 'Its logical replication slots do not come back. Create them again.'
FROM pg_replication_slots WHERE slot_type = 'logical' AND NOT temporary AND :'is_unmanaged';
