-- Prints what a dump of the current database's contents lacks, as wholeDatabase.ts describes it. It needs a superuser.
SELECT jsonb_build_object(
  'version', :SERVER_VERSION_NUM / 10000,
  -- The names of these columns depend on the version.
  'options', concat_ws(' ', format('ENCODING %L LC_COLLATE %L LC_CTYPE %L', pg_encoding_to_char(encoding), datcollate, datctype),
    CASE fields ->> 'datlocprovider' WHEN 'i' THEN 'LOCALE_PROVIDER icu ICU_LOCALE ' WHEN 'b' THEN 'LOCALE_PROVIDER builtin BUILTIN_LOCALE ' END
      || quote_literal(coalesce(fields ->> 'datlocale', fields ->> 'daticulocale')),
    'ICU_RULES ' || quote_literal(fields ->> 'daticurules')),
  'properties', format('CONNECTION LIMIT %s IS_TEMPLATE %s', datconnlimit, datistemplate::text),
  'comment', shobj_description(d.oid, 'pg_database'),
  'owner', datdba::regrole::text,
  'grants', (SELECT jsonb_agg(jsonb_build_object('privilege', privilege_type, 'is_grantable', is_grantable,
    'grantee', CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END)) FROM aclexplode(datacl)),
  'settings', ARRAY(SELECT jsonb_build_object('role', nullif(setrole, 0)::regrole::text,
      'name', split_part(setting, '=', 1), 'value', substr(setting, strpos(setting, '=') + 1))
    FROM pg_db_role_setting, unnest(setconfig) setting WHERE setdatabase = d.oid),
  'access', ARRAY(SELECT to_jsonb(a) FROM (:access) a),
  'defaultGrants', ARRAY(SELECT to_jsonb(g) FROM (:default_grants) g),
  'roles', ARRAY(SELECT jsonb_build_object('name', rolname, 'canLogIn', rolcanlogin, 'password', rolpassword) FROM pg_authid
    WHERE oid IN (SELECT refobjid FROM pg_shdepend WHERE dbid = d.oid OR (dbid = 0 AND objid = d.oid)
      UNION SELECT setrole FROM pg_db_role_setting WHERE setdatabase = d.oid
      UNION SELECT subowner FROM pg_subscription WHERE subdbid = d.oid
      -- Nothing is recorded as depending on the first superuser.
      UNION SELECT 10)),
  'tables', ARRAY(SELECT schemaname || '.' || tablename FROM pg_tables WHERE schemaname !~ '^(pg_|information_schema$)' ORDER BY 1),
  'extensions', ARRAY(SELECT extname FROM pg_extension),
  'publications', ARRAY(SELECT pubname FROM pg_publication),
  'subscriptions', ARRAY(SELECT subname FROM pg_subscription WHERE subdbid = d.oid),
  'slots', ARRAY(SELECT slot_name FROM pg_replication_slots WHERE datoid = d.oid))
FROM pg_database d, to_jsonb(d) fields WHERE datname = current_database();
