import { shellScript } from '../../../text/script';
import type { DatabaseType } from '../../databaseType';
import { mysqlFamilyScript } from './mysqlFamily';
import { mysqlScanner } from './mysqlScanner';
import backup from './backup.sh';
import mariadbBackup from './mariadbBackup.sh';
import runMariadbBackup from './runMariadbBackup.sh';
import describe from './describeMariadb.sql';
import functions from './mariadb.sh';

export const mariadb: DatabaseType = {
  id: 'mariadb',
  title: 'MariaDB',
  processes: ['mariadbd', 'mysqld'],
  dataFile: 'ibdata1',
  script: mysqlFamilyScript(functions, describe),
  backupScript: shellScript([backup, runMariadbBackup, mariadbBackup]),
  hasLock: true,
  scanner: mysqlScanner,
};
