#!/bin/sh
# Replays the unpacked log of a primary, and ends on a new timeline. The real server can't be left to do that: an image may
# delete recovery.signal, and the user's restore_command would replay what came after the backup.
# It needs nameUser.sh, and the settings of describeTimeline.sql.
: "${data=}" "${run=}" "${setting_timeline_options=}" "${setting_timeline_slots=}" "${setting_timeline_archive=}"

# The server takes the first number that has no history. Replicas ask it for each history before that.
copy_histories() {
  for history in "$setting_timeline_archive"/????????.history; do
    name=${history##*/}
    if [ ! -r "$history" ] || [ -e "$data/pg_wal/$name" ]; then continue; fi
    cp "$history" "$data/pg_wal/" && : >"$data/pg_wal/archive_status/$name.done"
  done
}
# A copy by pg_basebackup has none.
missing_slots() {
  for slot in $setting_timeline_slots; do
    [ -e "$data/pg_replslot/$slot" ] || echo "SELECT pg_create_physical_replication_slot('$slot', true)"
  done
}
# Runs the input in the database $1. A single user's server starts no workers and no archiver. The arguments win over what ALTER SYSTEM has stored.
run_alone() {
  alone_in=$1; shift
  printf '%s\n' "$setting_timeline_options" >"$run/options"
  while IFS= read -r option; do set -- "$@" -c "$option"; done <"$run/options"
  for name in target target_lsn target_name target_time target_xid end_command; do set -- "$@" -c "recovery_$name="; done
  postgres --single -D "$data" -c config_file=/dev/null -c data_directory="$data" "$@" \
    -c restore_command=false -c recovery_target_timeline=current -c recovery_min_apply_delay=0 -c hot_standby=off \
    -c archive_mode=on -c archive_cleanup_command= -c wal_keep_size=1TB -c synchronous_standby_names= \
    -c shared_buffers=128MB -c huge_pages=off -c dynamic_shared_memory_type=sysv -- "$alone_in"
}
begin_timeline() {
  name_user
  copy_histories
  cp "$data/backup_label" "$data/global/pg_control" "$run/" && : >"$data/recovery.signal" || return
  missing_slots | run_alone template1 >"$run/log" 2>&1
  rm -f "$data/postmaster.pid"
  [ -e "$data/recovery.signal" ] || return 0
  # The replay has failed. With these files, the real server repeats it on the old timeline.
  cp "$run/backup_label" "$data/" && cp "$run/pg_control" "$data/global/" && rm "$data/recovery.signal"
}
