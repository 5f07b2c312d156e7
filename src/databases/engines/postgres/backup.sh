#!/bin/sh
# What a backup of PostgreSQL needs besides its dump, as databaseType.ts describes it. It needs postgres.sh.
: "${catalog_sql:?}" "${timeline_sql:?}" "${unlogged_sql=}" "${as=}" "${data=}"

list_tables() { choose_encoding && printf '%s\n' "$catalog_sql" | sql; }
catalog() { each_database list_tables; }

# The log is unpacked with the image's tar. Version 10 is the first whose slots end with their connection.
describe_backup() {
  each_database sql -c "SELECT 'setting.extensions', extname FROM pg_extension" 2>/dev/null | sort -u
  have tar || return 0
  [ "$(sql -c "SELECT current_setting('server_version_num')::int >= 100000 AND current_setting('wal_level') <> 'minimal'")" = t ] ||
    return 0
  say logFolder "$($as readlink -f "$data/pg_wal")"
  sql -c 'SET statement_timeout = 500' -c "SELECT 'bytes', sum(pg_database_size(oid)) FROM pg_database" 2>/dev/null
  has_operator || printf '%s\n' "$timeline_sql" | sql
  ! { have pg_basebackup && sql -d replication=true -c IDENTIFY_SYSTEM; } >/dev/null 2>&1 || say canCopy ''
}

# pg_basebackup has no slot when it prints a tar, so psql keeps the log for as long as its input is open.
copy_files() {
  set -- pg_basebackup -w -D - -F tar -X fetch -c fast
  ! pg_basebackup --help | grep -q -e --no-manifest || set -- "$@" --no-manifest
  slot="SELECT pg_create_physical_replication_slot('cluster_backup_' || pg_backend_pid(), true, true);"
  { code=$({ { echo "$slot"; $as "$@" >&4; echo $? >&3; } | session >/dev/null; } 3>&1); } 4>&1
  [ "$code" = 0 ]
}

print_unlogged() { printf '%s\n' "$unlogged_sql" | sql; }
save_unlogged() { each_database print_unlogged; }

# Nobody can create a database while template1 is in use.
session() {
  other=$(sql -c "SELECT datname FROM pg_database WHERE datallowconn AND datconnlimit <> -2
    ORDER BY datname <> 'postgres', datistemplate LIMIT 1" </dev/null) || return
  export PGDATABASE="$other" PGAPPNAME=cluster-backup
  sql
}
