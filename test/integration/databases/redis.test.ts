import { redisServer } from './support/redis';
import { lossTrial, sheetTrial, useBusyServer } from './support/serverTrials';

describe('A busy Redis with the append-only log and a password in its command', () => {
  const server = redisServer('redis');
  const busy = useBusyServer(server);
  lossTrial(server, busy);
  sheetTrial(busy);
});
