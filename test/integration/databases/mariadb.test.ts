import { mariadbServer } from './support/mysql';
import { lossTrial, useBusyServer } from './support/serverTrials';

describe('A busy MariaDB with history, a sequence and a binary log', () => {
  const server = mariadbServer();
  const busy = useBusyServer(server);
  lossTrial(server, busy);
});
