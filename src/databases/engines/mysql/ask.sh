#!/bin/sh
# The functions of MySQL and MariaDB for askServer.sh. It needs family.sh.
: "${client=}"

is_starting() { echo 'SELECT 1' | sql 2>&1 | grep -q '^ERROR 2002'; }
replica_field() { printf '%s\n' "$status" | sed -En "s/^ *$1: (.+)/\\1/p" | head -n 1; }
read_status() {
  status=$(connect "$client" --vertical -e 'SHOW REPLICA STATUS' || connect "$client" --vertical -e 'SHOW SLAVE STATUS')
}
ask_as_client() (
  account=$(value_of MARIADB_USER MYSQL_USER)
  MYSQL_PWD=$(value_of MARIADB_PASSWORD MYSQL_PASSWORD)
  [ -n "$account" ] && [ -n "$MYSQL_PWD" ] || exit 0
  export MYSQL_PWD
  if reply=$(sql -e 'DO 1' 2>&1); then say acceptsClients t
  else case $reply in *'ERROR 1045'*) say acceptsClients f ;; esac; fi
)
# A replica fails only when it comes to the statement that it can't apply.
await_replication() {
  for _ in 1 2 3 4 5 6 7 8 9 10; do
    read_status || return 0
    case $(replica_field 'Seconds_Behind_[A-Za-z]+') in '' | 0 | NULL) return ;; esac
    sleep 1
  done
}
# If its primary was not there at its start, it tries again only after a pause.
awaits_first_retry() {
  uptime=$(echo "SHOW GLOBAL STATUS LIKE 'Uptime'" | sql | cut -f 2)
  [ "$uptime" -le $(($(replica_field Connect_Retry) + 5)) ]
}
ask() {
  read_status || return
  if [ -z "$status" ]; then
    sql <<SQL
SELECT 'role', IF(CONCAT(@@read_only) IN ('0', 'OFF'), 'primary', 'read-only server');
SELECT 'replicas', COUNT(*) FROM information_schema.processlist WHERE command LIKE 'Binlog Dump%';
SELECT 'position', REPLACE(CONCAT('' /*M! , @@gtid_binlog_pos */ /*!50700 , @@global.gtid_executed */), '\n', '');
SQL
    return
  fi
  say role replica
  # The text of an error can quote rows. These two numbers mean that the primary lacks the log that is needed.
  error=$({ replica_field Last_SQL_Errno | grep -vx 0; replica_field Last_IO_Errno | grep -Ex '1236|13114'; } | head -n 1)
  if [ -n "$error" ]; then say no "Its replication has stopped with error $error. See SHOW REPLICA STATUS, or clone it again."
  elif [ "$(replica_field '[A-Za-z]+_IO_Running')" = Connecting ]; then
    ! awaits_first_retry || say starting ''
    say detached 'It is a replica, and is not connected to its primary.'
  elif [ "$(replica_field '[A-Za-z]+_IO_Running') $(replica_field '[A-Za-z]+_SQL_Running')" != 'Yes Yes' ]; then
    say unknown 'It is a replica, and does not follow its primary now.'
  fi
}
