import { redisServer } from './support/redis';
import { lossTrial, useBusyServer } from './support/serverTrials';

describe('A busy Valkey', () => {
  const server = redisServer('valkey');
  const busy = useBusyServer(server);
  lossTrial(server, busy);
});
