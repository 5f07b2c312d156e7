#!/bin/sh
# The functions of PostgreSQL for askServer.sh. It needs postgres.sh.
: "${questions:?}" "${as=}" "${data=}"

# A replica that allows no connections has the status "standby".
is_starting() { ! $as sed -n 8p "$data/postmaster.pid" | grep -Eq '^(ready|standby)' && ! $as pg_isready -q; }
ask() { printf '%s\n' "$questions" | sql; }
# The images trust a connection from 127.0.0.1, so this uses the address that clients use.
ask_as_client() (
  PGUSER=$(value_of POSTGRESQL_USERNAME POSTGRES_USER POSTGRESQL_USER)
  PGPASSWORD=$(value_of POSTGRESQL_PASSWORD POSTGRES_PASSWORD)
  [ -n "$PGPASSWORD" ] && read -r PGHOST </proc/sys/kernel/hostname || exit 0
  export PGUSER="${PGUSER:-postgres}" PGPASSWORD PGHOST PGCONNECT_TIMEOUT=3
  if reply=$(sql -c '' 2>&1); then say acceptsClients t
  else case $reply in *'password authentication failed'*) say acceptsClients f ;; esac; fi
)
# A subscriber fails only when it comes to the change that it can't apply.
await_replication() {
  position=$(sql -c 'SELECT pg_current_wal_lsn()' 2>/dev/null) || return 0
  for _ in 1 2 3 4 5; do
    [ -n "$(sql -c "SELECT 1 FROM pg_stat_replication r JOIN pg_replication_slots s ON s.active_pid = r.pid
      WHERE s.plugin = 'pgoutput' AND coalesce(r.replay_lsn < '$position', true)")" ] || return 0
    sleep 1
  done
}
# The counters of rows begin at 0 after a restore, but the planner's figures are in the files. It has none for a new table.
estimate_rows() {
  each_database sql -c "SELECT 'rows', CASE WHEN reltuples > 0 THEN reltuples::bigint::text ELSE 'unknown' END
    FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
    WHERE relkind = 'r' AND relpersistence = 'p' AND nspname NOT IN ('pg_catalog', 'information_schema')
      AND (reltuples > 0 OR (pg_stat_file(pg_relation_filepath(c.oid), true)).size > 1e6)
    UNION ALL SELECT 'rows', '0'"
}
