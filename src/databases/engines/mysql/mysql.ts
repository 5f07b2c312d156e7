import { shellScript } from '../../../text/script';
import type { DatabaseType } from '../../databaseType';
import { mysqlFamilyScript } from './mysqlFamily';
import { mysqlScanner } from './mysqlScanner';
import backup from './backup.sh';
import describe from './describeMysql.sql';
import functions from './mysql.sh';

export const mysql: DatabaseType = {
  id: 'mysql',
  title: 'MySQL',
  processes: ['mysqld'],
  dataFile: 'ibdata1',
  script: mysqlFamilyScript(functions, describe),
  backupScript: shellScript([backup]),
  hasLock: true,
  scanner: mysqlScanner,
};
