#!/bin/sh
# What a backup of PostgreSQL needs besides its dump, as databaseType.ts describes it. It needs postgres.sh.
: "${catalog_sql:?}" "${as=}" "${data=}"

list_tables() { choose_encoding && printf '%s\n' "$catalog_sql" | sql; }
catalog() { each_database list_tables; }

# The log is unpacked with the image's tar. Version 10 is the first whose slots end with their connection.
describe_backup() {
  have tar || return 0
  [ "$(sql -c "SELECT current_setting('server_version_num')::int >= 100000 AND current_setting('wal_level') <> 'minimal'")" != t ] ||
    say logFolder "$($as readlink -f "$data/pg_wal")"
}

# Nobody can create a database while template1 is in use.
session() {
  other=$(sql -c "SELECT datname FROM pg_database WHERE datallowconn AND datconnlimit <> -2
    ORDER BY datname <> 'postgres', datistemplate LIMIT 1" </dev/null) || return
  export PGDATABASE="$other" PGAPPNAME=cluster-backup
  sql
}
