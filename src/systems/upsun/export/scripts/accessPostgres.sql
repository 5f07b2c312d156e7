-- Prints what the login may do in the current database, as findDatabases.ts reads it, or nothing if it has no use for it.
-- Before version 15, each role may create tables in the schema "public", also in the server's own database.
WITH tables AS (SELECT count(*) AS total, count(*) FILTER (WHERE pg_has_role(relowner, 'USAGE')) AS owned,
    count(*) FILTER (WHERE has_any_column_privilege(c.oid, 'SELECT, INSERT, UPDATE')) AS usable
  FROM pg_class c WHERE c.oid >= 16384 AND relkind IN ('r', 'p') AND relpersistence <> 't'
    AND NOT EXISTS (SELECT FROM pg_depend WHERE classid = c.tableoid AND objid = c.oid AND deptype = 'e')),
access AS (SELECT usable + owned AS reach, CASE
    WHEN has_database_privilege(current_database(), 'CREATE') THEN 'owner'
    WHEN (owned > 0 OR total = 0)
      AND EXISTS (SELECT FROM pg_namespace WHERE nspname !~ '^pg_' AND has_schema_privilege(oid, 'CREATE')) THEN 'admin'
    WHEN usable > 0 OR total = 0 AND :is_declared THEN 'reader' END AS level FROM tables)
SELECT level, reach, current_database() FROM access
  WHERE level IS NOT NULL AND (reach > 0 OR :is_declared OR current_database() <> 'postgres');
