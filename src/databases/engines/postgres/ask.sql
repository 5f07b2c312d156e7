-- Says whether the server works, as serverAnswer.ts describes it. It writes nothing, and needs a superuser.
SELECT 'role', CASE WHEN pg_is_in_recovery() THEN 'replica' ELSE 'primary' END;
-- Subscribers, which have a database, and backup programs are no replicas.
SELECT 'replicas', count(*) FROM pg_stat_replication r JOIN pg_stat_activity a USING (pid)
WHERE r.state IN ('streaming', 'catchup') AND a.datname IS NULL AND r.application_name !~ '^(pg_basebackup|pg_receive|barman)';
SELECT 'subscribers', count(*) FROM pg_replication_slots WHERE slot_type = 'logical' AND active AND NOT temporary;
SELECT 'archives', last_failed_time IS NULL OR last_failed_time < greatest(last_archived_time, pg_postmaster_start_time())
FROM pg_stat_archiver WHERE current_setting('archive_mode') <> 'off';
-- The setting is a list of names, "2 (a, b)", "FIRST 2 (a, b)" or "ANY 2 (a, b)".
SELECT CASE WHEN EXISTS (SELECT FROM pg_stat_replication WHERE state IN ('catchup', 'backup')) THEN 'starting' ELSE 'no' END,
  format('Each commit waits for a standby that is not connected: synchronous_standby_names is "%s". Start the standby or clone it again, or clear that setting.', names)
FROM current_setting('synchronous_standby_names') names
WHERE names <> '' AND NOT pg_is_in_recovery() AND current_setting('synchronous_commit') NOT IN ('off', 'local')
  AND (SELECT count(*) FROM pg_stat_replication WHERE sync_state IN ('sync', 'quorum'))
    < coalesce(substring(names FROM '(\d+)\s*\(')::int, 1);
-- A replica connects only when it has no more log to replay, and may get its log from an archive instead.
SELECT CASE WHEN current_setting('primary_conninfo', true) <> '' AND current_setting('restore_command', true) = ''
    AND EXISTS (SELECT FROM pg_stat_activity WHERE wait_event IN ('RecoveryRetrieveRetryInterval', 'RecoveryWalStream'))
  THEN 'detached' ELSE 'unknown' END, 'It is a replica, and is not connected to its primary. If that is lost, run "SELECT pg_promote()" in the replica.'
WHERE pg_is_in_recovery() AND NOT EXISTS (SELECT FROM pg_stat_wal_receiver WHERE status = 'streaming');
