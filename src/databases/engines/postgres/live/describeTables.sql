-- Prints the tables with the names in the JSON array :names, as savedTables.ts describes them. It writes nothing.
SELECT CASE WHEN :'is_superuser' THEN 'pg_authid' ELSE 'pg_roles' END AS roles \gset
:catalog_views, chosen AS MATERIALIZED (
  SELECT * FROM relations WHERE relkind IN ('r', 'p') AND :'names'::jsonb ? name
), reached (root, class, id, part, is_own) AS (
  -- What DROP TABLE deletes is its own. CASCADE deletes the rest.
  SELECT oid, 'pg_class'::regclass::oid, oid, 0, true FROM chosen
  UNION
  SELECT root, classid, objid, objsubid, is_own AND deptype <> 'n' AND classid <> 'pg_publication_rel'::regclass
  FROM reached, LATERAL (
    SELECT classid, objid, objsubid, deptype FROM pg_depend WHERE (refclassid, refobjid) = (class, id) AND part = 0
    UNION ALL
    SELECT 'pg_class'::regclass, ev_class, 0, 'n' FROM pg_rewrite WHERE (tableoid, oid, rulename) = (class, id, '_RETURN')) next
  WHERE NOT EXISTS (SELECT FROM pg_constraint WHERE (tableoid, oid, contype) = (classid, objid, 'f'))
    AND NOT EXISTS (SELECT FROM pg_inherits WHERE (inhparent, inhrelid) = (id, objid) AND deptype = 'n')
), objects AS (
  SELECT root, class, id, part, CASE min(rank) WHEN 1 THEN 'own' WHEN 2 THEN 'needed' ELSE 'dependent' END AS tie
  FROM (SELECT root, class, id, part, CASE WHEN is_own THEN 1 ELSE 3 END AS rank FROM reached
    UNION SELECT oid, 'pg_class'::regclass, sequence::regclass, 0, 2 FROM chosen JOIN sequences ON attrelid = ANY (tree)) ranked
  GROUP BY root, class, id, part
)
SELECT coalesce(jsonb_agg(jsonb_build_object(
  'name', name, 'relation', relation, 'schema', schema, 'source', source, 'owner', owner, 'columns', columns, 'key', key,
  'encoding', current_setting('server_encoding'),
  'isHypertable', is_hypertable,
  'schemaOwner', (SELECT nspowner::regrole::text FROM pg_namespace WHERE oid = t.schema::regnamespace),
  'schemaGrants', ARRAY(SELECT format('GRANT %s ON SCHEMA %s TO %s %s', privilege_type, t.schema,
      CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END, CASE WHEN is_grantable THEN 'WITH GRANT OPTION' END)
    FROM pg_namespace, aclexplode(nspacl) WHERE oid = t.schema::regnamespace
    UNION ALL SELECT granting FROM (:default_grants) g WHERE g.schema = t.schema),
  'tree', tree::regclass[]::text[],
  'parents', ARRAY(SELECT jsonb_build_object('name', r.name, 'relation', r.relation)
    FROM pg_inherits JOIN relations r ON r.oid = inhparent WHERE inhrelid = t.oid),
  'children', ARRAY(SELECT jsonb_build_object('name', r.name, 'relation', r.relation)
    FROM pg_inherits JOIN relations r ON r.oid = inhrelid WHERE inhparent = ANY (t.tree) ORDER BY r.name),
  'foreignKeys', ARRAY(SELECT to_jsonb(k) FROM foreign_keys k WHERE ARRAY[child_id, parent_id] && tree),
  'sequences', (SELECT jsonb_object_agg(attname, pg_sequence_last_value(sequence::regclass)::text) FROM sequences WHERE attrelid = t.oid),
  'roles', ARRAY(SELECT DISTINCT jsonb_build_object('name', rolname, 'canLogIn', rolcanlogin, 'password', nullif(rolpassword, '********'))
    FROM objects JOIN pg_shdepend ON (classid, objid) = (class, id) JOIN :roles r ON r.oid = refobjid
    WHERE root = t.oid AND dbid = (SELECT oid FROM pg_database WHERE datname = current_database())
    UNION SELECT jsonb_build_object('name', pg_get_userbyid(10), 'canLogIn', false, 'password', NULL) WHERE pg_get_userbyid(10) = owner),
  'objects', ARRAY(SELECT jsonb_build_object('id', concat_ws(' ', class, id, nullif(part, 0)), 'tie', tie,
      'address', pg_identify_object_as_address(class, id, part),
      'title', CASE WHEN NOT EXISTS (SELECT FROM pg_depend WHERE (classid, objid, objsubid, deptype) = (class, id, part, 'i'))
        THEN pg_describe_object(class, id, part) END,
      'relation', CASE WHEN c.relkind IN ('r', 'p', 'v', 'm', 'S') THEN c.oid::regclass::text END,
      -- A dump has most defaults only inside the definition of their table.
      'statement', (SELECT format('ALTER TABLE ONLY %s ALTER %I SET DEFAULT %s;', adrelid::regclass, attname, pg_get_expr(adbin, adrelid))
        FROM pg_attrdef d JOIN pg_attribute ON (attrelid, attnum) = (adrelid, adnum) WHERE (d.tableoid, d.oid) = (class, id)),
      'needsRefresh', (c.relkind = 'm' AND relispopulated) IS TRUE)
    FROM objects LEFT JOIN pg_class c ON (c.tableoid, c.oid, 0) = (class, id, part)
    -- A partition gets its parent's indexes and triggers when it is attached.
    WHERE root = t.oid AND NOT (t.relispartition AND EXISTS (SELECT FROM pg_depend WHERE (classid, objid, deptype) = (class, id, 'P')))
      -- A table or a materialized view creates the storage for its long values by itself.
      AND c.relnamespace IS DISTINCT FROM 'pg_toast'::regnamespace
    ORDER BY id)
) ORDER BY name), '[]') FROM chosen t;
