#!/bin/sh
# The functions that lay a stored log over the restored files of PostgreSQL, which replays it at its next start.
# They start no server. It needs functions.sh.
: "${data=}" "${setting_files=}"

data_files() { printf '%s\n' "$setting_files" | while IFS= read -r name; do say file "$name"; done; }
create() { :; }
load() {
  tar xf - -C "$data" && cat >/dev/null || return
  [ ! -e "$data/backup_label" ] || [ -e "$data/PG_VERSION" ] || fail "$data lacks the files of the server."
  # The server refuses a folder that others may use.
  chmod g-w,o-rwx "$data" 2>/dev/null || :
}
stop() { sync -f "$data" 2>/dev/null || sync; }
