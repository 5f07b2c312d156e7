#!/bin/sh
# What MariaDB adds to family.sh. $describe_sql is describeMariadb.sql.
: "${describe_sql:?}"
# From the call, and from the other scripts.
: "${run=}" "${data=}" "${new=}" "${setting_version=}" "${setting_basedir=}" "${setting_history_end=}"

# shellcheck disable=SC2034 # The other scripts read them.
client_options=--skip-ssl dump_options='' temporary_options='' time_limit=max_statement_time

# Before version 10.5, the programs had the names of MySQL's.
# shellcheck disable=SC2034 # The other scripts read them.
choose_programs() {
  if have mariadb-dump; then client=mariadb dumper=mariadb-dump; else client=mysql dumper=mysqldump; fi
  if have mariadbd; then daemon=mariadbd; else daemon=mysqld; fi
  if have mariadb-install-db; then installer=mariadb-install-db; else installer=mysql_install_db; fi
}

is_own_server() { have mariadb || mysql --version 2>/dev/null | grep -q MariaDB; }
history_option() { $dumper --no-defaults --help | grep -o -m 1 -e --dump-history; }
describe_more() { printf '%s\n' "SET @history_option = '$(history_option)';" "$describe_sql" | sql; }
# Since 11.5, a row is current until 2106. Those of an older dump would count as history.
after_create() {
  [ "$setting_history_end" != 2038 ] || [ "$(sql -e 'SELECT FROM_UNIXTIME(2147483648) IS NULL')" = 1 ] ||
    fail "The dump has system-versioned tables. Load it into MariaDB $setting_version, and upgrade that."
}
initialize() {
  $installer --defaults-file="$run/my.cnf" --basedir="$setting_basedir" --datadir="$new" --rpm --cross-bootstrap \
    --auth-root-authentication-method=normal --skip-test-db
}
# The image's health check logs in with the password in this file, which a new volume has from its own first start
# (create_healthcheck_users in docker-entrypoint.sh of MariaDB/mariadb-docker). The dump has brought back another one.
after_load() {
  health_password=$(sed -n 's/^password=//p' "$data/.my-healthcheck.cnf" 2>/dev/null | sed "s/['\\\\]/&&/g")
  [ -n "$health_password" ] || return 0
  for health_host in 127.0.0.1 ::1 localhost; do
    printf '%s\n' "CREATE USER IF NOT EXISTS healthcheck@'$health_host';" \
      "SET PASSWORD FOR healthcheck@'$health_host' = PASSWORD('$health_password');"
  done | sql
}
