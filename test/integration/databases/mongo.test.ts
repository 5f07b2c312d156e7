import { mongoWithLogin } from './support/mongo';
import { lossTrial, useBusyServer } from './support/serverTrials';

describe('A busy MongoDB with a login', () => {
  const server = mongoWithLogin();
  const busy = useBusyServer(server);
  lossTrial(server, busy);
});
