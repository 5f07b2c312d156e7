import type { DatabaseType } from './databaseType';
import { MYSQL_FAMILY } from './mysqlFamily';
import { mysqlScanner } from './mysqlScanner';

/* Before version 10.5, the programs had the names of MySQL's. */
const script = String.raw`${MYSQL_FAMILY}
client_options=--skip-ssl dump_options= temporary_options= time_limit=max_statement_time
choose_programs() {
  if have mariadb-dump; then client=mariadb dumper=mariadb-dump; else client=mysql dumper=mysqldump; fi
  if have mariadbd; then daemon=mariadbd; else daemon=mysqld; fi
  if have mariadb-install-db; then installer=mariadb-install-db; else installer=mysql_install_db; fi
}

is_own_server() { have mariadb || mysql --version 2>/dev/null | grep -q MariaDB; }
history_option() { $dumper --no-defaults --help | grep -o -m 1 -e --dump-history; }
describe_more() {
  sql <<SQL
SELECT 'problem', 'It has a plugin for encrypted tables.' FROM information_schema.plugins
  WHERE plugin_type = 'ENCRYPTION' AND plugin_status = 'ACTIVE' LIMIT 1;
SELECT 'problem', 'It has system-versioned tables whose history can''t be dumped.' FROM information_schema.tables t
  WHERE table_type = 'SYSTEM VERSIONED' AND ('$(history_option)' = '' OR EXISTS (SELECT 1 FROM information_schema.columns c
    WHERE (c.table_schema, c.table_name) = (t.table_schema, t.table_name) AND generation_expression = 'ROW START'
    AND data_type = 'bigint')) LIMIT 1;
SELECT 'setting.history_end', IF(FROM_UNIXTIME(2147483648) IS NULL, 2038, 2106) FROM information_schema.tables
  WHERE table_type = 'SYSTEM VERSIONED' LIMIT 1;
SQL
}
# Since 11.5, a row is current until 2106. Those of an older dump would count as history.
after_create() {
  [ "$setting_history_end" != 2038 ] || [ "$(sql -e 'SELECT FROM_UNIXTIME(2147483648) IS NULL')" = 1 ] ||
    fail "The dump has system-versioned tables. Load it into MariaDB $setting_version, and upgrade that."
}
initialize() {
  $installer --defaults-file="$run/my.cnf" --basedir="$setting_basedir" --datadir="$new" --rpm --cross-bootstrap \
    --auth-root-authentication-method=normal --skip-test-db
}
after_load() { :; }
`;

export const mariadb: DatabaseType = {
  id: 'mariadb',
  title: 'MariaDB',
  processes: ['mariadbd', 'mysqld'],
  script,
  scanner: mysqlScanner,
};
