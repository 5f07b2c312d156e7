#!/bin/sh
# Runs the function $call with the quoted words in $arguments, in $database. It needs what serverConnection.ts describes.
: "${call:?}" "${arguments=}" "${database=}" "${site=}" "${host=}" "${port=}" "${user=}" "${password=}"

[ "$site" = own ] || as=
[ "$site" != network ] || export PGHOST="$host" PGPORT="$port" PGUSER="$user" PGPASSWORD="$password"
export PGDATABASE="$database" PGCLIENTENCODING=UTF8 PGAPPNAME=cluster-backup PGCONNECT_TIMEOUT=20

# The details of an error would quote rows.
run_sql() { $as psql -XAtqw -F '	' -v ON_ERROR_STOP=1 -v VERBOSITY=terse "$@"; }
# Says whether the server has refused a statement. Any other failure has another exit code.
run_change() {
  run_sql && return
  [ $? != 3 ] || say refused yes
  return 1
}
# Like run_change, but the input after the first $1 bytes runs only after the safety backup.
change_when_saved() {
  {
    first_bytes "$1"
    rest=$(cat)
    wait_for_save keep_session && printf '%s\n' "$rest"
  } | run_change
}
keep_session() { echo 'SELECT WHERE false;'; }
# Prints null if the server lacks the database.
ask_database() {
  query="SELECT count(*) FROM pg_database WHERE datname = :'name'"
  found=$(echo "$query" | run_sql -d "${login_database:-template1}" -v name="$database") || return
  if [ "$found" = 1 ]; then run_sql; else cat >/dev/null; echo null; fi
}

dump_tables() { $as pg_dump -w --no-tablespaces --lock-wait-timeout=10s "$@"; }
# Only a dump of all definitions has the functions that depend on a table. On a real server, it would lock all tables.
dump_definitions() {
  [ "$site" != temporary ] || set --
  dump_tables --format=custom --schema-only "$@"
}
list_definitions() { LC_ALL=C pg_restore --list --verbose; }
# Prints the entries whose numbers are the lines of $1. Its first lines would turn off our limit for locks.
print_definitions() {
  entries=$1; shift
  script=$({ printf '%s\n' "$entries" | pg_restore --use-list=/dev/fd/3 --file=- --no-tablespaces "$@" 3<&0 <&4; } 4<&0) || return
  printf '%s\n' "$script" | LC_ALL=C sed '1,/^SET client_encoding/{/^SET [a-z_]*_timeout = 0;$/d;}'
}
dump_contents() {
  PGOPTIONS="$PGOPTIONS -c lc_monetary=C"
  run_pg_dump --lock-wait-timeout=10s && echo "${last_line:?}"
}

# Runs the statements in $1 with the limit $3 for locks, and repeats those in $2 in other sessions until they have ended.
run_assisted() {
  printf '%s\n' "SET lock_timeout = '$3';" "$1;" | run_change &
  main=$!
  while is_running $main; do
    run_sql -c "$2" >/dev/null
    sleep 0.1 2>/dev/null || sleep 1
  done
  wait $main
}

# The input holds the writers. After the safety backup, it calls run_assisted in the database $1, which ends that session.
assist_when_saved() {
  other=$1; shift
  { code=$({
    {
      cat
      wait_for_save keep_session && (PGDATABASE=$other; run_assisted "$@") >&4
      echo $? >&3
    } | run_change >&4
  } 3>&1); } 4>&1
  [ "$code" = 0 ]
}

eval "$call $arguments"
