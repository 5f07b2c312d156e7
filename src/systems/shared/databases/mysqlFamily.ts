import { shellScript, withoutComments } from '../../../text/script';
import { LAST_LINE } from './mysqlScanner';
import countPrivileges from './scripts/mysql/countPrivileges.sql';
import dataFiles from './scripts/mysql/dataFiles.sh';
import family from './scripts/mysql/family.sh';
import ownContainer from './scripts/mysql/ownContainer.sh';
import temporaryContainer from './scripts/mysql/temporaryContainer.sh';
import serverFunctions from './scripts/serverFunctions.sh';

/** Returns the script of MySQL or MariaDB: what they share, and the two files in which they differ. */
export function mysqlFamilyScript(functions: string, describe: string): string {
  const shared = [serverFunctions, family, ownContainer, dataFiles, temporaryContainer];
  return shellScript([...shared, functions], {
    last_line: LAST_LINE,
    count_privileges_sql: withoutComments(countPrivileges, '--'),
    describe_sql: withoutComments(describe, '--'),
  });
}
