#!/bin/sh
# Lays a stored log over the restored files of PostgreSQL, which replays it at its next start. It needs unpackFiles.sh.
: "${data=}"

load() {
  tar xf - -C "$data" && cat >/dev/null || return
  [ ! -e "$data/backup_label" ] || [ -e "$data/PG_VERSION" ] || fail "$data lacks the files of the server."
  # The server refuses a folder that others may use.
  chmod g-w,o-rwx "$data" 2>/dev/null || :
}
