import { mysqlServer } from './support/mysql';
import { lossTrial, useBusyServer } from './support/serverTrials';

describe('A busy MySQL with GTIDs and names in lower case', () => {
  const server = mysqlServer();
  const busy = useBusyServer(server);
  lossTrial(server, busy);
});
