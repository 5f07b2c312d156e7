import { shellScript } from '../../../text/script';
import type { DatabaseType } from './databaseType';
import { mysqlFamilyScript } from './mysqlFamily';
import { mysqlScanner } from './mysqlScanner';
import backup from './scripts/mysql/backup.sh';
import mariadbBackup from './scripts/mysql/mariadbBackup.sh';
import runMariadbBackup from './scripts/mysql/runMariadbBackup.sh';
import describe from './scripts/mysql/describeMariadb.sql';
import functions from './scripts/mysql/mariadb.sh';

export const mariadb: DatabaseType = {
  id: 'mariadb',
  title: 'MariaDB',
  processes: ['mariadbd', 'mysqld'],
  script: mysqlFamilyScript(functions, describe),
  backupScript: shellScript([backup, runMariadbBackup, mariadbBackup]),
  hasLock: true,
  scanner: mysqlScanner,
};
