import { redisServer } from './support/redis';
import { serverTrials } from './support/serverTrials';

describe('A busy Redis with the append-only log and a password in its command', () => {
  serverTrials(redisServer('redis'), true);
});
