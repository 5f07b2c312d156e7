#!/bin/sh
# Fills the unlogged tables, which the replay of a log empties, with the rows that came with that log. The server then
# ends cleanly, and so keeps them. It needs newTimeline.sh, and $fill_sql from fillUnlogged.sql.
: "${data=}" "${run=}" "${fill_sql:?}"

saved=cluster-backup.unlogged
saved_lines() { cat "$data/$saved"/part-* | LC_ALL=C sed -n "$1"; }
fill_database() {
  saved_lines "/^$1	0	/d; s/^$1	//p" >"$data/$saved/rows" || return
  [ -s "$data/$saved/rows" ] || return 0
  [ ! -e "$data/backup_label" ] || begin_timeline
  if [ ! -e "$data/backup_label" ] && printf '%s\n' "$fill_sql" | run_alone "$2" -j -c exit_on_error=on >/dev/null 2>"$run/log"
  then return; fi
  grep -E 'ERROR|FATAL|PANIC' "$run/log" >&2
  return 1
}
fill_databases() {
  [ -e "$data/$saved/complete" ] || fail 'The backup could not read their rows.'
  name_user
  saved_lines 's/^\([0-9]*\)	0	/\1 /p' >"$run/databases"
  code=0
  while IFS= read -r line; do fill_database "${line%% *}" "${line#* }" </dev/null || code=1; done <"$run/databases"
  return $code
}
fill_unlogged() {
  [ -d "$data/$saved" ] || return 0
  (fill_databases)
  code=$?
  rm -rf "${data:?}/$saved"
  return $code
}
