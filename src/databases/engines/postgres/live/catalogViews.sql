-- The start of a query, with what both the source and the target are asked. Relations are quoted and have their schema.
WITH RECURSIVE relations AS NOT MATERIALIZED (
  SELECT c.oid, c.oid::regclass::text AS relation, quote_ident(nspname) AS schema, relkind, relispartition,
    translate(nspname || '.' || relname, E'\t\r\n', '   ') AS name,
    pg_get_userbyid(relowner) AS owner,
    -- Its rows are those of its partitions, but not those of the tables that inherit from it.
    CASE WHEN relkind = 'p' THEN '' ELSE 'ONLY ' END || c.oid::regclass AS source,
    -- pg_partition_tree() is volatile. With it, each use of relations would compute all columns for the whole catalog.
    ARRAY(WITH RECURSIVE members (id) AS (
        SELECT c.oid
        UNION ALL
        SELECT inhrelid FROM members JOIN pg_inherits i ON inhparent = id
        WHERE c.relkind = 'p' AND to_jsonb(i) ->> 'inhdetachpending' IS DISTINCT FROM 'true')
      TABLE members) AS tree,
    (SELECT coalesce(jsonb_agg(jsonb_build_object('name', attname, 'type', format_type(atttypid, atttypmod)) ORDER BY attnum), '[]')
      FROM pg_attribute WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped) AS columns,
    (SELECT array_agg(attname::text ORDER BY place)
      FROM pg_index CROSS JOIN unnest(indkey) WITH ORDINALITY k (number, place)
        JOIN pg_attribute ON (attrelid, attnum) = (indrelid, number)
      WHERE indrelid = c.oid AND indisunique AND indisvalid AND indpred IS NULL AND indexprs IS NULL AND place <= indnkeyatts
      GROUP BY indexrelid, indisprimary HAVING bool_and(attnotnull) ORDER BY indisprimary DESC, indexrelid LIMIT 1) AS key,
    nspname ~ '^_timescaledb' OR EXISTS (SELECT FROM pg_trigger WHERE tgrelid = c.oid AND tgname = 'ts_insert_blocker')
      OR EXISTS (SELECT FROM pg_inherits WHERE inhparent = c.oid AND inhrelid::regclass::text ~ '\._hyper_\d+_\d+_chunk$') AS is_hypertable
  FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
), foreign_keys AS (
  SELECT conname::text AS name, child.relation AS child, child.name AS child_name, parent.relation AS parent, parent.name AS parent_name,
    ARRAY(SELECT attname::text FROM pg_attribute WHERE attrelid = conrelid AND attnum = ANY (conkey)
      ORDER BY array_position(conkey, attnum)) AS child_columns,
    ARRAY(SELECT attname::text FROM pg_attribute WHERE attrelid = confrelid AND attnum = ANY (confkey)
      ORDER BY array_position(confkey, attnum)) AS parent_columns,
    pg_get_constraintdef(k.oid) AS definition, convalidated AS is_valid, obj_description(k.oid, 'pg_constraint') AS comment,
    conrelid AS child_id, confrelid AS parent_id
  FROM pg_constraint k JOIN relations child ON child.oid = conrelid JOIN relations parent ON parent.oid = confrelid
  WHERE contype = 'f' AND conparentid = 0
), sequences AS (
  SELECT attrelid, attname, atttypid, seqrelid::regclass::text AS sequence, seqincrement, seqmin, seqmax
  FROM (SELECT refobjid, refobjsubid, objid FROM pg_depend WHERE classid = 'pg_class'::regclass AND refclassid = classid
    UNION SELECT adrelid, adnum, refobjid FROM pg_attrdef d JOIN pg_depend ON (classid, objid) = (d.tableoid, d.oid)) uses
    JOIN pg_sequence ON seqrelid = objid JOIN pg_attribute ON (attrelid, attnum) = (refobjid, refobjsubid)
)
