import type { DatabaseType } from './databaseType';
import { MYSQL_FAMILY } from './mysqlFamily';
import { mysqlScanner } from './mysqlScanner';

const script = String.raw`${MYSQL_FAMILY}
client_options= dump_options=--set-gtid-purged=OFF time_limit=max_execution_time
temporary_options=--loose-mysqlx=OFF

choose_programs() { client=mysql dumper=mysqldump daemon=mysqld; }
is_own_server() { ! have mariadb && ! mysql --version 2>/dev/null | grep -q MariaDB; }
history_option() { :; }
describe_more() {
  sql <<SQL
SELECT 'problem', '$replica' FROM mysql.slave_master_info LIMIT 1;
SELECT 'problem', 'It has encrypted tables.' FROM information_schema.tables WHERE create_options LIKE '%ENCRYPTION=_Y%' LIMIT 1;
SELECT 'problem', 'It has tablespaces of its own, or outside of its data folder.' FROM information_schema.files
  WHERE engine = 'InnoDB' AND (file_name LIKE '/%' AND LOCATE(@@datadir, file_name) <> 1 OR file_name LIKE '../%'
    OR file_type = 'TABLESPACE' AND tablespace_name NOT LIKE '%/%' AND tablespace_name NOT LIKE 'innodb%'
    AND tablespace_name <> 'mysql') LIMIT 1;
SQL
}
after_create() { :; }
initialize() { mysqld --defaults-file="$run/my.cnf" --initialize-insecure --datadir="$new"; }
# As an upgrade does, this gives the administrators the privileges that their version did not have.
after_load() {
  sql <<SQL
/*!80000 INSERT IGNORE INTO mysql.global_grants SELECT u.user, u.host, priv, 'Y' FROM mysql.user u, mysql.global_grants g
  WHERE g.user = '$account' AND super_priv = 'Y' AND grant_priv = 'Y' AND @@version NOT LIKE '$setting_version.%' */
SQL
}
`;

export const mysql: DatabaseType = {
  id: 'mysql',
  title: 'MySQL',
  processes: ['mysqld'],
  script,
  scanner: mysqlScanner,
};
