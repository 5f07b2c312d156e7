import { mysqlServer } from './support/mysql';
import { killTrials, lossTrial, useBusyServer } from './support/serverTrials';

describe('A busy MySQL with GTIDs and names in lower case', () => {
  const server = mysqlServer();
  const busy = useBusyServer(server);
  killTrials(['mysqldump'], busy);
  lossTrial(server, busy);
});
