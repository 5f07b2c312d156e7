-- Prints the version, the settings that a new server needs, and what prevents a dump. It needs a superuser.
SELECT 'problem', 'It is a replica, which gets its data from its primary.' WHERE pg_is_in_recovery();
SELECT 'problem', 'A database other than template0 allows no connections.'
  FROM pg_database WHERE NOT datallowconn AND datname <> 'template0' AND datconnlimit <> -2;
SELECT 'problem', 'Its first superuser may not log in.' FROM pg_roles WHERE oid = 10 AND NOT (rolcanlogin AND rolsuper);
SELECT 'version', split_part(current_setting('server_version'), ' ', 1);
SELECT 'setting.superuser', rolname FROM pg_roles WHERE oid = 10;
SELECT unnest(ARRAY['setting.encoding', 'setting.collate', 'setting.ctype']),
  unnest(ARRAY[pg_encoding_to_char(encoding), datcollate, datctype]::text[]) FROM pg_database WHERE datname = 'template0';
SELECT 'setting.database_folders', oid || ' ' || translate(datname, E'\t\r\n', '   ') FROM pg_database ORDER BY oid LIMIT 500;
SELECT 'setting.checksums', current_setting('data_checksums');
-- In MB, if it was chosen. Before version 11 it can't be, and has another unit.
SELECT 'setting.segment', setting::bigint >> 20 FROM pg_settings WHERE name = 'wal_segment_size' AND unit = 'B' AND setting <> '16777216';
SELECT 'setting.libraries', current_setting('shared_preload_libraries');
-- All that the user has set, except what ties a server to its machine or to other servers. Categories are translated.
-- A replica does not start with fewer connections or workers than its primary.
SET lc_messages = 'C';
SELECT 'setting.conf', format('%s = ''%s''', name, replace(replace(setting, E'\\', E'\\\\'), '''', ''''''))
  FROM pg_settings WHERE source IN ('configuration file', 'command line') AND name !~* 'password|secret|token'
  AND name !~* 'passphrase|conninfo' AND setting !~* 'password *=|://[^/]*@|[\r\n]'
  AND (category !~ '^(File Locations|Connections|Resource Usage|Write-Ahead Log|Replication|Reporting|Statistics)'
    OR name IN ('max_connections', 'max_stack_depth', 'max_worker_processes'));
