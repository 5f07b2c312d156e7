-- Prints the settings for newTimeline.sh, if this is a primary. It needs a superuser.
SELECT 'setting.replica', 'yes' WHERE pg_is_in_recovery();
SELECT NOT pg_is_in_recovery() AND current_setting('server_version_num')::int >= 130000 AS can_replay \gset
\if :can_replay
SELECT 'setting.followed', 'yes' WHERE current_setting('archive_mode') <> 'off' OR EXISTS (SELECT FROM pg_stat_replication)
  OR EXISTS (SELECT FROM pg_replication_slots WHERE slot_type = 'physical' AND NOT temporary);
-- The replay needs these, or writes them to the log, where other values would stop a replica.
SELECT 'setting.timeline_options', name || '=' || setting FROM pg_settings
WHERE name IN ('max_connections', 'max_worker_processes', 'max_wal_senders', 'max_prepared_transactions',
  'max_locks_per_transaction', 'max_replication_slots', 'max_active_replication_origins', 'wal_level', 'wal_log_hints',
  'track_commit_timestamp', 'shared_preload_libraries');
SELECT 'setting.timeline_slots', slot_name FROM pg_replication_slots
WHERE slot_type = 'physical' AND NOT temporary;
-- Only the folder, because the command may contain a password.
SELECT 'setting.timeline_archive', folder
FROM substring(current_setting('archive_command') FROM '[ ">''](/[[:alnum:]_./-]+)/%f') folder WHERE folder IS NOT NULL;
\endif
