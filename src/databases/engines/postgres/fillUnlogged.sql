-- Loads the lines of saveUnlogged.sql, without their first column, into the current database: all or nothing.
-- It runs in a single user's server, which ends a command at an empty line.
SET lock_timeout = '10s';
SET lc_monetary = 'C';
SET session_replication_role = replica;
CREATE TEMPORARY TABLE cluster_backup_saved (id oid, content text);
COPY pg_temp.cluster_backup_saved FROM 'cluster-backup.unlogged/rows';
CREATE INDEX ON pg_temp.cluster_backup_saved (id);
DO $$
DECLARE
  target record;
  link record;
  is_broken boolean;
BEGIN
  -- The rows are a moment newer than the files, which may lack their table.
  FOR target IN SELECT c.oid AS id, relkind, (SELECT string_agg(quote_ident(attname), ', ') FROM pg_attribute
      WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped AND attgenerated = '') AS names
    FROM pg_class c WHERE relpersistence = 'u' AND c.oid IN (SELECT id FROM pg_temp.cluster_backup_saved)
  LOOP
    IF target.relkind = 'S' THEN
      PERFORM setval(id, content::bigint) FROM pg_temp.cluster_backup_saved WHERE id = target.id;
    ELSE
      EXECUTE format('INSERT INTO %1$s %2$s OVERRIDING SYSTEM VALUE SELECT %3$s FROM (SELECT (parsed).* FROM
        (SELECT content::%1$s AS parsed FROM pg_temp.cluster_backup_saved WHERE id = %4$s OFFSET 0) whole) fields',
        target.id::regclass, '(' || target.names || ')', target.names, target.id);
    END IF;
  END LOOP;
  -- A replica's role fires no trigger, and so checks no foreign key. A key to a partitioned table is repeated for each partition.
  FOR link IN SELECT conrelid::regclass AS child, confrelid::regclass AS parent,
      string_agg('c.' || quote_ident(own.attname), ', ' ORDER BY position) AS own_names,
      string_agg('p.' || quote_ident(other.attname), ', ' ORDER BY position) AS other_names
    FROM pg_constraint k, unnest(conkey, confkey) WITH ORDINALITY pair(own_number, other_number, position),
      pg_attribute own, pg_attribute other
    WHERE contype = 'f' AND convalidated AND conrelid IN (SELECT id FROM pg_temp.cluster_backup_saved)
      AND NOT EXISTS (SELECT FROM pg_constraint above WHERE above.oid = k.conparentid AND above.conrelid = k.conrelid)
      AND (own.attrelid, own.attnum) = (conrelid, own_number) AND (other.attrelid, other.attnum) = (confrelid, other_number)
    GROUP BY k.oid, conrelid, confrelid
  LOOP
    EXECUTE format('SELECT EXISTS (SELECT FROM ONLY %s c WHERE (%s) IS NOT NULL AND NOT EXISTS (SELECT FROM %s p WHERE (%s) = (%2$s)))',
      link.child, link.own_names, link.parent, link.other_names) INTO is_broken;
    IF is_broken THEN
      RAISE 'A row of % refers to a row of % that is newer than the files.', link.child, link.parent;
    END IF;
  END LOOP;
END $$;
