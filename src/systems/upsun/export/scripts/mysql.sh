#!/bin/sh
# Dumps and loads one database of MariaDB or MySQL over the network, without a superuser.
: "${host:?}" "${port:?}" "${user=}" "${password=}" "${database=}" "${type:?}" "${is_admin=}" "${last_line:?}" "${empty_sql:?}"
: "${floats_sql:?}"

export MYSQL_PWD="$password"
client=mysql dumper=mysqldump
if command -v mariadb-dump >/dev/null && { [ "$type" = mariadb ] || ! command -v mysqldump >/dev/null; }; then
  client=mariadb dumper=mariadb-dump
fi
tick=$(printf '\140')
quoted="${tick}[^$tick]*$tick"

# Option files could leave tables out, or name another server.
connect() {
  program=$1; shift
  "$program" --no-defaults --protocol=tcp --host="$host" --port="$port" --user="$user" \
    --default-character-set=utf8mb4 --max-allowed-packet=1G "$@" -- "$database"
}
run_sql() { connect "$client" --batch --raw --skip-column-names --binary-mode --quick; }
sql() { printf '%s\n' "$@" | run_sql; }
tables='information_schema.tables WHERE table_schema = DATABASE()'
broken_views="$tables AND table_type = 'VIEW' AND (table_comment <> 'VIEW' OR table_name NOT IN (SELECT table_name FROM information_schema.columns WHERE table_schema = DATABASE()))"

# The server checks the privileges for a prepared statement, also those from roles, without running it.
list() {
  database=information_schema
  names=$(sql 'SHOW DATABASES') || return
  set -f
  IFS='
'
  for database in $names; do
    case $database in information_schema | performance_schema | mysql | sys) continue ;; esac
    level='admin'
    sql "PREPARE probe FROM 'CREATE TABLE cluster_backup_probe (i int)';" 'SHOW EVENTS' >/dev/null || level=reader
    count=$(sql "SELECT COUNT(*) FROM $tables") || level=failed
    printf '%s\t%s\t%s\n' "$level" "$count" "$database"
  done
}
# $1 is "check" or "repair". An old server can't cast to FLOAT, so more values count as rounded.
float_queries() {
  parsed='CAST(CAST(# AS CHAR) AS FLOAT)'
  sql 'SELECT CAST(1 AS FLOAT)' >/dev/null 2>&1 || parsed='CAST(# AS CHAR) + 0e0'
  queries=$(printf '%s\n' "$floats_sql" | sed "s/@parsed/'$parsed'/" | run_sql) && printf '%s\n' "$queries" | sed -n "s/^$1 //p"
}
# Since 11.5, a row is current until 2106. Those of an older dump would count as history.
history_format() {
  sql "SELECT CONCAT('the table history of MariaDB ', IF(FROM_UNIXTIME(2147483648) IS NULL, '10.11 to 11.4', '11.5 or later'))
    FROM DUAL WHERE @@system_versioning_insert_history IS NOT NULL AND @@secure_timestamp = 'NO'" 2>/dev/null
}
can_dump_history() {
  "$dumper" --no-defaults --help | grep -q -e --dump-history && [ -n "$(history_format)" ] &&
    [ -z "$(sql "SELECT 1 FROM information_schema.columns
      WHERE table_schema = DATABASE() AND generation_expression = 'ROW START' AND data_type = 'bigint'")" ]
}
inspect() {
  drops=$(sql "$empty_sql") && checks=$(float_queries check) || return
  [ -n "$drops" ] || echo empty
  format=$(history_format)
  if can_dump_history; then fact="'needs', '$format'"; else fact="'history', table_name"; fi
  # A damaged table must not prevent the restore that replaces it.
  sql "$checks" || printf 'roundedFloats\t%s\n' 'tables that could not be checked'
  sql "SELECT 'offers', '$format'; SELECT DISTINCT $fact FROM $tables AND table_type = 'SYSTEM VERSIONED';" \
    "SELECT 'brokenView', table_name FROM $broken_views;"
}
# No snapshot has these tables, and a lock that lets the dump pass needs the privilege RELOAD.
unguarded_checksums() {
  sql "SELECT CONCAT('CHECKSUM TABLE $tick', REPLACE(table_name, '$tick', '$tick$tick'), '$tick;') FROM $tables
    AND UPPER(engine) IN ('MYISAM', 'ARIA', 'CSV', 'ARCHIVE') AND table_type <> 'SEQUENCE' ORDER BY 1" | run_sql
}
# A second session takes its snapshot as the dump begins, and then adds the digits. It fails if the dump has failed.
with_all_digits() {
  repairs=$(float_queries repair) || return
  [ -n "$repairs" ] || { "$@"; return; }
  settings="SET NAMES utf8mb4, sql_mode = '', time_zone = '+00:00'"
  { {
    echo "$settings, wait_timeout = 604800, net_write_timeout = 86400;"
    echo 'SET TRANSACTION ISOLATION LEVEL REPEATABLE READ; START TRANSACTION WITH CONSISTENT SNAPSHOT;'
    "$@" >&4 || echo "SIGNAL SQLSTATE '45000' SET MESSAGE_TEXT = 'The dump has failed';"
    printf '%s\n' "SELECT \"$settings; BEGIN;\";" "$repairs" "SELECT 'COMMIT;';"
  } | run_sql; } 4>&1
}
dump() {
  if [ -n "$is_admin" ]; then set -- --routines --events; else set -- --skip-triggers; fi
  help=$("$dumper" --no-defaults --help)
  for option in --set-gtid-purged=OFF --column-statistics=0; do
    case $help in *"${option%=*}"*) set -- "$@" "$option" ;; esac
  done
  ! can_dump_history || set -- "$@" --dump-history
  views=$(sql "SELECT table_name FROM $broken_views") && before=$(unguarded_checksums) || return
  set -f
  IFS='
'
  for view in $views; do set -- "$@" "--ignore-table=$database.$view"; done
  printf '%s\n' "-- Current Database: $tick$database$tick"
  with_all_digits connect "$dumper" --single-transaction --hex-blob --no-tablespaces --skip-dump-date "$@" || return
  [ "$before" = "$(unguarded_checksums)" ] || echo changed >&2
  echo "$last_line"
}
# Only a superuser may name another definer. $1 is the name of the database in the dump, which may have another one now.
# A locked table can't use the sequence of its default.
load() {
  drops=$(sql "$empty_sql") || return
  source_name=$(printf %s "$1" | sed 's/[][\\/.*^$+?(){}|]/\\&/g')
  {
    printf '%s\n' 'SET foreign_key_checks = 0, lock_wait_timeout = 600;' '/*M!100201 SET check_constraint_checks = 0 */;' "$drops"
    LC_ALL=C sed -E -e "/^(\/\*!5|CREATE DEFINER)/s/DEFINER=$quoted(@$quoted)?//" -e "s/^ALTER DATABASE $quoted/ALTER DATABASE/" -e "/^LOCK TABLES $tick.*$tick WRITE;\$/d" \
      -e "/^  $tick/s/((next|last|set)val\()$tick$source_name$tick\./\1/g" -e "/^\/\*!50001 VIEW /s/([ (,])$tick$source_name$tick\.(${quoted}[.(])/\1\2/g" \
      -e "/^\/\*!50001 VIEW /s/(val\(|(from|join) \(*)$tick$source_name$tick\./\1/g"
  } | connect "$client" --batch --binary-mode --comments >/dev/null
}
