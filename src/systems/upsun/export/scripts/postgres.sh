#!/bin/sh
# Dumps and loads one PostgreSQL database over the network, without a superuser.
: "${host:?}" "${port:?}" "${user=}" "${password=}" "${database=}" "${database_line:?}" "${last_line:?}"
: "${is_admin=}" "${inspect_sql:?}" "${access_sql:?}"

unset PGHOSTADDR PGSERVICE PGCLIENTENCODING
export PGHOST="$host" PGPORT="$port" PGUSER="$user" PGPASSWORD="$password" PGDATABASE="$database" PGCONNECT_TIMEOUT=30

query() { PGCLIENTENCODING=UTF8 psql -XqwAt -F "$(printf '\t')" -v ON_ERROR_STOP=1 "$@"; }
# The arguments are the databases that the deployment names. An endpoint may have no default one.
list() {
  for PGDATABASE in ${database:+"$database"} "$@" postgres ''; do
    [ -n "$PGDATABASE" ] || return 1
    version=$(query -c 'SHOW server_version_num') && break
  done
  names=$(query -c "SELECT datname FROM pg_database WHERE datallowconn AND NOT datistemplate AND has_database_privilege(oid, 'CONNECT') ORDER BY 1") || return
  [ "$(pg_dump -V | sed 's/^[^0-9]*\([0-9]*\).*/\1/')" -ge $((version / 10000)) ] || echo outdated
  printf '%s\n' "$names" | while IFS= read -r PGDATABASE; do
    is_declared=false
    for name; do [ "$name" != "$PGDATABASE" ] || is_declared=true; done
    printf '%s\n' "$access_sql" | query -v is_declared="$is_declared" || [ "$PGDATABASE" = postgres ] || printf 'failed\t0\t%s\n' "$PGDATABASE"
  done
}
inspect() { printf '%s\n' "$inspect_sql" | query -v is_admin="$is_admin"; }
# The inspection reports the tables in which row security hides rows.
dump() {
  printf '%s\n' "$database_line$database"
  pg_dump -w --no-owner --enable-row-security --no-tablespaces --lock-wait-timeout=600000 && echo "$last_line"
}
pattern() { printf %s "$1" | sed 's/[][\\/.*^$]/\\&/g'; }
# The platform owns the extensions and their schemas. An older server lacks transaction_timeout.
# Privileges come last. Those of missing roles, and those that only the platform may set, are skipped. $1 is the dump's user.
# The other arguments are the tables whose rows are skipped. It prints "refused" if the server has refused a statement.
load() {
  source_user=$(pattern "$1")
  shift
  skips=$(for table; do printf '/^COPY %s /b skip\n' "$(pattern "$table")"; done)
  LC_ALL=C sed -e '/^COPY .* FROM stdin;$/{' -e "$skips" \
    -e ':keep' -e 'n; /^\\\.$/!b keep' -e b \
    -e ':skip' -e '$d; N; s/.*\n//; /^\\\.$/!b skip' -e 'd; }' \
    -e "s/^\(SELECT pg_catalog\.setval(\('.*'\), [-0-9]*, [a-z]*)\);\$/\1 WHERE pg_catalog.has_sequence_privilege(\2, 'UPDATE');/" \
    -e "/^COMMENT ON EXTENSION .*';\$/d" -e "/^COMMENT ON SCHEMA public IS .*';\$/d" -e '/^SET transaction_timeout = 0;$/d' \
    -e 's/^CREATE SCHEMA \([^ ]*\);$/CREATE SCHEMA IF NOT EXISTS \1;/' \
    -e '/^-- Name: .*; Type: \(DEFAULT \)\{0,1\}ACL; /,$!b' -e '/^\(RE\)\{0,1\}SET SESSION AUTHORIZATION/d' \
    -e "s/^\(ALTER DEFAULT PRIVILEGES\) FOR ROLE $source_user /\1 /" \
    -e "s/^\(GRANT\|REVOKE\|ALTER DEFAULT PRIVILEGES\) .*;\$/DO \$acl\$ BEGIN & EXCEPTION WHEN undefined_object OR insufficient_privilege THEN END \$acl\$;/" |
    psql -Xqw -v ON_ERROR_STOP=1 -v VERBOSITY=terse >/dev/null && return
  [ $? != 3 ] || echo refused
  return 1
}
