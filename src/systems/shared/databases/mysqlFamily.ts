import { LAST_LINE } from './mysqlScanner';
import { $ } from './scripts';
import { SERVER_FUNCTIONS } from './serverFunctions';

/*
 * The dump has the rows of the accounts, time zones and so on, but leaves the definitions of those tables to the server
 * that loads it, which may be newer. GRANT statements would fail for tables that were deleted since.
 */
const IN_OWN_CONTAINER = String.raw`
connects() {
  export MYSQL_PWD="$2"
  account=$1
  [ "$(sql 2>/dev/null <<'SQL'
SELECT count(*) FROM information_schema.user_privileges
WHERE REPLACE(grantee, '''', '') = CURRENT_USER()
  AND privilege_type IN ('SELECT', 'SHOW VIEW', 'TRIGGER', 'EVENT', 'LOCK TABLES', 'RELOAD', 'PROCESS')
SQL
  )" = 7 ]
}
login() {
  is_own_server || { say skip ''; exit; }
  choose_programs
  needs $client $dumper
  socket=$(sockets | grep -E 'mysql|maria' | grep -v mysqlx | head -n 1)
  admin=$(value_of MARIADB_ROOT_USER MYSQL_ROOT_USER)
  try_logins "${$}{admin:-root}" "$(value_of MARIADB_ROOT_PASSWORD MYSQL_ROOT_PASSWORD)" root '' \
    "$(value_of MARIADB_USER MYSQL_USER)" "$(value_of MARIADB_PASSWORD MYSQL_PASSWORD)" || return
  data=$(echo 'SELECT @@datadir' | sql) && data=$($as readlink -f "$data")
}
# A server prints only six digits of a FLOAT, and so does its dump program. An old one can't say whether that matters.
has_long_floats() {
  column="CONCAT('$tick', REPLACE(column_name, '$tick', '$tick$tick'), '$tick')"
  echo "SELECT CONCAT('SELECT 1 FROM ', $full_name, ' WHERE ', $column, ' <> CAST(CAST(', $column, ' AS CHAR) AS FLOAT) LIMIT 1;')
    FROM information_schema.columns c WHERE $own_tables AND data_type = 'float' AND numeric_scale IS NULL
    AND (table_schema, table_name) NOT IN (SELECT table_schema, table_name FROM information_schema.views)" |
    sql | sql --binary-mode 2>&1 | grep -q .
}
describe() {
  say folder "$data"
  variables=$(echo 'SHOW GLOBAL VARIABLES' | sql) || return
  printf '%s\n' "$variables" | while read -r name value; do
    case $name in
      version) say version "${$}{value%%-*}"; say setting.version "${$}{value%.*}" ;;
      basedir) say setting.basedir "$value" ;;
      log_bin_basename) say setting.binlog "${$}{value##*/}" ;;
      wsrep_on) [ "$value" = OFF ] || say problem 'It is a member of a Galera cluster.' ;;
      innodb_data_home_dir | innodb_log_group_home_dir | innodb_undo_directory | aria_log_dir_path)
        [ "$(cd "$data" && readlink -f "${$}{value:-.}")" = "$data" ] || say problem "Its $name is not its data folder." ;;
      lower_case_table_names | innodb_page_size | innodb_data_file_path | innodb_ft_m??_token_size | ft_m??_word_len | \
        ngram_token_size | aria_block_size | innodb_file_per_table | innodb_default_row_format | character_set_server | \
        collation_server) say setting.options "$name=$value" ;;
    esac
  done
  ! ls "$data" | grep -q '^master.*\.info$' || say problem "$replica"
  refuse_links
  data_files
  for folder in "$data"/*/; do
    has_tables "$folder" && other=$(other_file "$folder") &&
      say problem "No dump would contain $folder$other. It may stand for a table outside of the data folder."
  done
  echo "SELECT CONCAT('SHOW FIELDS FROM ', $full_name, ';') FROM information_schema.tables WHERE $own_tables AND engine IS NULL" |
    sql | sql --binary-mode >/dev/null 2>&1 || say problem "A table or view can't be read, so a dump would fail. CHECK TABLE shows which."
  ! has_long_floats || say caveat 'FLOAT values are rounded to six digits'
  sql <<SQL && describe_more
SELECT 'problem', 'Its database sys has a table of yours, which no dump contains.' FROM information_schema.tables
  WHERE table_schema = 'sys' AND table_type <> 'VIEW' AND table_name <> 'sys_config' LIMIT 1;
SELECT 'problem', CONCAT('A table has the engine ', engine, ', which is not dumped.') FROM information_schema.tables
  WHERE $own_tables AND UPPER(engine) NOT IN ($locked_engines, 'INNODB', 'MEMORY', 'MRG_MYISAM', 'BLACKHOLE') LIMIT 1;
SELECT DISTINCT 'setting.options', CONCAT('plugin_load_add=', plugin_library) FROM information_schema.plugins
  WHERE plugin_library IS NOT NULL AND (plugin_type IN ('STORAGE ENGINE', 'FTPARSER', 'DATA TYPE') OR plugin_name LIKE 'provider%');
SQL
}
dump_system() {
  set --
  for name in general_log slow_log innodb_index_stats innodb_table_stats table_stats column_stats index_stats proc event \
    help_category help_keyword help_relation help_topic gtid_executed gtid_slave_pos slave_master_info slave_relay_log_info \
    slave_worker_info ndb_binlog_index transaction_registry replication_group_member_actions replication_group_configuration_version \
    $(echo "SELECT table_name FROM information_schema.views WHERE table_schema = 'mysql'" | sql); do
    set -- "$@" --ignore-table="mysql.$name"
  done
  rows=$(dumper --single-transaction --skip-add-locks --skip-disable-keys --skip-comments \
    --replace --complete-insert "$@" mysql) || return
  echo 'USE mysql;'
  printf '%s\n' "$rows" | LC_ALL=C sed -e "/^DROP TABLE IF EXISTS $tick/d" -e "s/^CREATE TABLE $tick/CREATE TABLE IF NOT EXISTS $tick/"
  echo 'FLUSH PRIVILEGES;'
}
dump_databases() (
  names=$(echo "SELECT schema_name FROM information_schema.schemata WHERE schema_name $own_names
    AND schema_name NOT LIKE '#mysql50#%' ORDER BY 1" | sql) || exit
  IFS=$newline; set -f; set -- $names; unset IFS
  [ $# = 0 ] || dumper --single-transaction $(history_option) --databases -- "$@"
)
# No snapshot has the tables without transactions, so another session keeps writers from them until the dump ends.
dump() {
  dump_system || return
  locked=$(echo "SELECT $full_name FROM information_schema.tables
    WHERE $own_tables AND UPPER(engine) IN ($locked_engines) AND table_type <> 'SEQUENCE'" | sql) || return
  if [ -z "$locked" ]; then dump_databases; else
    printf '%s\n' "SET lock_wait_timeout = 60, $time_limit = 0; FLUSH TABLES" "$(printf %s "$locked" | tr '\n' ,)" \
      'WITH READ LOCK; SELECT CONNECTION_ID(); SELECT SLEEP(1000000);' | sql --unbuffered 2>&1 | {
      read -r session
      case $session in '' | *[!0-9]*) fail "The tables without transactions can't be locked. $session" ;; esac
      dump_databases </dev/null
      code=$?
      # This fails if the lock has ended early.
      echo "KILL $session" | sql && exit $code
    }
  fi && echo '${LAST_LINE}'
}
`;

const FILES = String.raw`
table_files='\.(ibd|frm|opt|sdi|MY[DI]|MA[DI]|CS[MV]|AR[MZ]|MRG|TR[GN]|par)$'
has_tables() { ls -A "$1" 2>/dev/null | grep -Eq '\.(ibd|frm|sdi)$|^db\.opt$'; }
other_file() {
  for file in "$1"*; do [ ! -L "$file" ] || { printf '%s\n' "${$}{file##*/}"; return; }; done
  ls -A "$1" | grep -Ev "$table_files|^#sql|\.BAK$|\.frm~$" | head -n 1 | grep .
}
# Without auto.cnf, the server gets a new UUID. So no replica mistakes its transactions for those that it has seen.
data_files() {
  for name in 'ibdata*' 'ib_logfile*' 'ibtmp*' ib_buffer_pool 'undo_0*' 'undo0*' '#ib_*' '#innodb_*' '*.ibd' '*.ibu' \
    'aria_log*' auto.cnf tc.log 'ddl_recovery*.log' multi-master.info '*.pid' 'mysql.sock*' '*_upgrade_info' \
    mysql_upgrade_history cluster-backup.new; do
    say file "$name"
  done
  for path in "$data"/*; do
    name=${$}{path##*/}
    case $name in
      lost+found | '#innodb_'*) ;;
      *.index) ! head -n 1 "$path" | grep -q '\.[0-9]\{6,\}$' || say file "${$}{name%.index}.*" ;;
      *) [ ! -d "$path" ] || [ ! -r "$path" ] || { ! has_tables "$path" && other_file "$path/" >/dev/null; } || say file "$name" ;;
    esac
  done
}
`;

/* The passwords of a backup's accounts are not known, so a temporary server has an account of its own until it stops. */
const IN_TEMPORARY_CONTAINER = String.raw`
enter() { choose_programs; socket=$run/socket account=${$}{run##*/}; export MYSQL_PWD="$(cat "$run/key")"; }
configure() {
  choose_programs
  printf '%s\n' '[mysqld]' "$setting_options" "basedir=$setting_basedir" "user=$(id -un 2>/dev/null || id -u)" \
    "secure_file_priv=$run" skip_log_bin >"$run/my.cnf"
}
run_server() {
  (umask 077; echo "Aa1-$(od -An -N14 -tx1 /dev/urandom | tr -d ' ')" >"$run/key")
  enter
  own="'$account'@localhost"
  (umask 077; cat >"$run/first.sql") <<SQL
SET sql_log_bin = 0;
CREATE USER $own IDENTIFIED BY '$MYSQL_PWD';
GRANT ALL ON *.* TO $own WITH GRANT OPTION;
SQL
  in_background $daemon --defaults-file="$run/my.cnf" --datadir="$data" --socket="$socket" --pid-file="$run/server.pid" \
    --init-file="$run/first.sql" --skip-networking --event-scheduler=OFF --max-allowed-packet=1G --innodb-strict-mode=0 \
    --loose-skip-slave-start $temporary_options "$@"
  wait_for $server sql -e 'DO 1'
}
create() {
  configure
  new=$data/cluster-backup.new
  initialize >"$run/log" 2>&1 || fail_with_log
  for file in "$new"/*; do [ -e "$data/${$}{file##*/}" ] || mv "$file" "$data/" || return; done
  rm -rf "$new"
  run_server --innodb-flush-log-at-trx-commit=0 --skip-innodb-doublewrite
  # A new server has accounts without a password.
  echo "SELECT CONCAT('DROP USER ', QUOTE(user), '@', QUOTE(host), ';') FROM mysql.user WHERE user IN ('root', '')" |
    sql >"$run/drop.sql" && sql <"$run/drop.sql" && after_create
}
# After a crash, only the binary log knows which prepared transactions count.
start() {
  configure
  [ ! -e "$data/$setting_binlog.index" ] || set -- --log-bin="$setting_binlog" --server-id=1 --loose-binlog-expire-logs-seconds=0
  run_server "$@"
}
# Under the lock of a table, its default values can't use a sequence.
without_locks() { LC_ALL=C sed "/^LOCK TABLES $tick.*$tick WRITE;\$/d"; }
load() { enter; without_locks | sql --binary-mode --comments ${$}{lenient:+--force} >/dev/null && after_load; }
for_tables() {
  enter
  echo "SELECT $1 FROM information_schema.tables WHERE $own_tables AND table_type IN ('BASE TABLE', 'SYSTEM VERSIONED')" |
    sql >"$run/each.sql" && sql --binary-mode <"$run/each.sql"
}
tables() {
  for_tables "CONCAT('SELECT ', QUOTE(table_schema), ', ', QUOTE(REPLACE(table_name, '\t', ' ')), ', count(*) FROM ', $full_name,
    IF(table_type = 'BASE TABLE', ';', ' FOR SYSTEM_TIME ALL;'))"
}
check() {
  for_tables "CONCAT('CHECK TABLE ', $full_name, ';')" >"$run/checked" && ! grep -i '	check	error	' "$run/checked" >&2
}
query() { enter; printf '%s\n' "$text" | sql ${$}{database:+"--database=$database"}; }
client() { enter; exec $client --no-defaults $client_options -u "$account" -S "$socket" ${$}{database:+"--database=$database"}; }
copy() {
  case $target in mysql | sys | information_schema | performance_schema) fail "$target belongs to the server." ;; esac
  # These may name the original database, and would then change it.
  without=
  [ "$target" = "$database" ] || without='--skip-triggers --skip-events'
  quoted=$tick$(printf %s "$target" | sed "s/$tick/&&/g")$tick
  # A default value names the database of its sequence.
  pattern=$(printf %s "$database" | sed -e "s/$tick/&&/g" -e 's/[][\\.*^$/]/\\&/g')
  defaults=$(run=$source_run; text='SELECT @@collation_database'; query) || return
  enter
  {
    printf '%s\n' "SET sql_log_bin = 0, foreign_key_checks = 0; DROP DATABASE IF EXISTS $quoted;" \
      "CREATE DATABASE $quoted COLLATE $defaults;" "USE $quoted;"
    (run=$source_run; enter; dumper $(history_option) --skip-add-locks $without -- "$database") && : >"$run/copied"
  } | LC_ALL=C sed -e '/^INSERT /b' -e '/^(/b' -e "s/val($tick$pattern$tick\\./val(/g" \
    -e "s/^ALTER DATABASE $tick.*$tick CHARACTER SET /ALTER DATABASE CHARACTER SET /" |
    sql --binary-mode --comments >/dev/null && rm "$run/copied"
}
stop() {
  enter
  echo 'SET sql_log_bin = 0; DROP USER CURRENT_USER()' | sql || return
  end_server
  grep -q 'Shutdown complete' "$run/log" || fail_with_log
}
`;

/**
 * What MySQL and MariaDB share. Each adds the variables `client_options`, `dump_options`,
 * `temporary_options` and `time_limit`, and the functions `choose_programs` (for `client`, `dumper` and `daemon`), `is_own_server`, `history_option`, `describe_more`,
 * `initialize`, `after_create` and `after_load`.
 */
export const MYSQL_FAMILY = String.raw`${SERVER_FUNCTIONS}
tick=$(printf '\140')
own_names="NOT IN ('mysql', 'sys', 'information_schema', 'performance_schema', 'lost+found')"
own_tables="table_schema $own_names"
locked_engines="'MYISAM', 'ARIA', 'CSV', 'ARCHIVE'"
full_name="CONCAT('$tick', REPLACE(table_schema, '$tick', '$tick$tick'), '$tick.$tick', REPLACE(table_name, '$tick', '$tick$tick'), '$tick')"
replica='It is a replica, which gets its data from its primary.'

# Option files could leave tables out, or name another server.
connect() {
  program=$1; shift
  $program --no-defaults $client_options --protocol=socket -h localhost ${$}{socket:+"--socket=$socket"} --user="$account" \
    --default-character-set=utf8mb4 --max-allowed-packet=1G "$@"
}
sql() { connect $client --batch --raw --skip-column-names "$@"; }
dumper() { connect $dumper --routines --events --hex-blob --no-tablespaces --skip-dump-date $dump_options "$@"; }
${IN_OWN_CONTAINER}${FILES}${IN_TEMPORARY_CONTAINER}`;
