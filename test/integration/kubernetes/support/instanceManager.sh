#!/bin/sh
# A stand-in for the instance manager of CloudNativePG: it stays the first process, and runs the real PostgreSQL with the
# operator's folders, logins and limits. It needs $PGDATA, and a writable /controller.
set -e
mkdir -p /controller/run
touch /controller/manager
if [ ! -e "${PGDATA:?}/PG_VERSION" ]; then
  initdb --no-sync --waldir /var/lib/postgresql/wal/pg_wal
  printf '%s\n' 'local all all peer map=local' 'host all all all scram-sha-256' >"$PGDATA/pg_hba.conf"
  echo 'local postgres postgres' >"$PGDATA/pg_ident.conf"
  echo "include 'custom.conf'" >>"$PGDATA/postgresql.conf"
  printf '%s\n' "unix_socket_directories = '/controller/run'" 'wal_level = logical' 'max_worker_processes = 32' \
    'archive_mode = on' "archive_command = 'test -e /controller/manager'" >"$PGDATA/custom.conf"
fi
chmod 700 "$PGDATA"
trap 'pg_ctl stop -m fast' TERM
postgres &
wait
