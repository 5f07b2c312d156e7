-- Prints the facts of the current database, as inspection.ts reads them. Objects of users have IDs from 16384.
SELECT 'objects', count(*) FROM (SELECT DISTINCT classid, objid FROM pg_depend WHERE objid >= 16384
  UNION ALL SELECT tableoid, oid FROM pg_largeobject_metadata) AS objects;
SELECT 'locks', current_setting('max_locks_per_transaction')::int * current_setting('max_connections')::int;
SELECT 'empty' WHERE NOT EXISTS (SELECT FROM pg_largeobject_metadata) AND NOT EXISTS (SELECT FROM pg_depend d
  WHERE refclassid = 'pg_namespace'::regclass AND objid >= 16384 AND deptype = 'n' AND classid <> 'pg_extension'::regclass
    AND NOT EXISTS (SELECT FROM pg_depend part WHERE (part.classid, part.objid) = (d.classid, d.objid) AND part.deptype IN ('e', 'i')));
SELECT 'user', quote_ident(current_user);

SELECT unnest(ARRAY['needs', 'offers']), 'the extension ' || extname FROM pg_extension;
-- Before version 13, there is no column "trusted".
SELECT DISTINCT 'offers', 'the extension ' || name FROM pg_available_extension_versions v
  WHERE current_setting('is_superuser')::bool
    OR (NOT superuser OR to_jsonb(v) ->> 'trusted' = 'true') AND has_database_privilege(current_database(), 'CREATE');
SELECT 'offers', 'the role ' || rolname FROM pg_roles;
SELECT DISTINCT 'needs', 'the role ' || rolname FROM pg_policy JOIN pg_roles r ON r.oid = ANY (polroles);
-- pg_shdepend leaves out the built-in roles.
SELECT 'grantee', rolname FROM pg_roles r WHERE rolname <> current_user AND r.oid IN (
  SELECT refobjid FROM pg_shdepend JOIN pg_database d ON d.oid = dbid WHERE deptype = 'a' AND datname = current_database()
  UNION SELECT grantee FROM pg_default_acl, aclexplode(defaclacl) WHERE grantee <> defaclrole);

WITH policies AS (SELECT polrelid, polpermissive, pg_get_expr(polqual, polrelid) = 'true' AS shows_all FROM pg_policy
  WHERE polcmd IN ('r', '*') AND EXISTS (SELECT FROM unnest(polroles) r WHERE CASE r WHEN 0 THEN true ELSE pg_has_role(r, 'USAGE') END))
SELECT 'hiddenRows', c.oid::regclass FROM pg_class c WHERE relkind = 'r' AND relrowsecurity AND row_security_active(c.oid)
  AND (NOT EXISTS (SELECT FROM policies WHERE polrelid = c.oid AND polpermissive AND shows_all)
    OR EXISTS (SELECT FROM policies WHERE polrelid = c.oid AND NOT polpermissive AND NOT shows_all));
SELECT 'otherOwner', c.oid::regclass FROM pg_class c
  WHERE :'is_admin' <> '' AND relkind IN ('r', 'p', 'v', 'm') AND relpersistence <> 't' AND NOT pg_has_role(relowner, current_user, 'USAGE');

-- A dump has the rows that were added to these tables of extensions, such as spatial_ref_sys of PostGIS.
SELECT unnest(ARRAY['readOnly', 'readOnlyQuoted']), unnest(ARRAY[nspname || '.' || relname, format('%I.%I', nspname, relname)])
  FROM pg_extension JOIN pg_class c ON c.oid = ANY (extconfig) JOIN pg_namespace n ON n.oid = relnamespace
  WHERE relkind = 'r' AND NOT (has_table_privilege(c.oid, 'INSERT') AND has_table_privilege(c.oid, 'DELETE'));
