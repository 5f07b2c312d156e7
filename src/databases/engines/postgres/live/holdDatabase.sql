-- Keeps all other sessions from changing the current database, until this one ends. They can still read. It needs a superuser.
SET idle_in_transaction_session_timeout = '30s';
BEGIN;
DO $$
DECLARE
  patience interval := current_setting('lock_timeout');
  here oid := (SELECT oid FROM pg_database WHERE datname = current_database());
  is_catalog boolean;
  held regclass;
  deadline timestamptz;
BEGIN
  SET LOCAL lock_timeout = '100ms';
  -- Once the catalogs are locked, no table can be added.
  FOREACH is_catalog IN ARRAY ARRAY[true, false] LOOP
    FOR held IN SELECT oid FROM pg_class WHERE relkind = 'r' AND NOT relisshared AND relpersistence <> 't'
      AND (relnamespace = 'pg_catalog'::regnamespace) = is_catalog
    LOOP
      deadline := clock_timestamp() + patience;
      LOOP
        BEGIN
          EXECUTE format('LOCK ONLY %s IN SHARE MODE', held);
          EXIT;
        EXCEPTION WHEN lock_not_available OR deadlock_detected THEN
          IF clock_timestamp() >= deadline THEN RAISE 'canceling statement due to lock timeout'; END IF;
        END;
        -- The swap would end these sessions anyway.
        PERFORM pg_terminate_backend(pid) FROM pg_locks WHERE database = here AND relation = held AND granted
          AND pid <> pg_backend_pid() AND mode NOT IN ('AccessShareLock', 'RowShareLock');
      END LOOP;
    END LOOP;
  END LOOP;
  -- A transaction that has changed a catalog keeps no lock on it, and could still commit.
  PERFORM pg_terminate_backend(pid) FROM pg_stat_activity WHERE datid = here AND backend_xid IS NOT NULL AND pid <> pg_backend_pid();
END $$;
