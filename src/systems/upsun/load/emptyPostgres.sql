-- Deletes what a dump would create, for psql. The user can't create the database, the public schema with its default
-- privileges, or most extensions again, so these stay.
SET client_min_messages = error;
SET statement_timeout = 0;
SET lock_timeout = '10min';
SELECT format('DROP PUBLICATION %I', pubname) FROM pg_publication WHERE pg_has_role(pubowner, 'USAGE') \gexec
SELECT format('DROP %s IF EXISTS %s CASCADE', replace(o.type, 'statistics object', 'statistics'), o.identity)
  FROM pg_depend d JOIN pg_namespace n ON n.oid = d.refobjid, pg_identify_object(d.classid, d.objid, 0) o
  WHERE d.refclassid = 'pg_namespace'::regclass AND d.deptype = 'n' AND o.type <> 'extension'
    AND n.nspname !~ '^(pg_|information_schema$)'
    AND NOT EXISTS (SELECT FROM pg_depend part
      WHERE part.classid = d.classid AND part.objid = d.objid AND part.objsubid = 0 AND part.deptype IN ('e', 'i')) \gexec
SELECT format('DROP SCHEMA %I', nspname) FROM pg_namespace n
  WHERE nspname !~ '^(pg_|information_schema$|public$)' AND pg_has_role(nspowner, 'USAGE')
    AND NOT EXISTS (SELECT FROM pg_depend WHERE refclassid = n.tableoid AND refobjid = n.oid OR classid = n.tableoid AND objid = n.oid) \gexec
SELECT format('SELECT lo_unlink(%s)', oid) FROM pg_largeobject_metadata \gexec
-- The dump has the rows that were added to the tables of extensions. One statement needs no order for foreign keys.
SELECT 'WITH ' || string_agg(format('t%s AS (DELETE FROM %s %s)', id, id::regclass, condition), ', ') || ' SELECT'
  FROM pg_extension, unnest(extconfig, extcondition) AS config (id, condition) JOIN pg_class c ON c.oid = id
  WHERE relkind = 'r' AND has_table_privilege(id, 'INSERT') AND has_table_privilege(id, 'DELETE') \gexec
