import assert from 'node:assert/strict';
import type { PingResult } from '../../../../../src/systems/ucp/health/ping';
import { adviceForAll, waitingPhase } from '../../../../../src/systems/ucp/restore/checkRestored';

const manager = (name: string, answer: PingResult) => ({
  name,
  address: '10.0.0.1',
  isUp: true,
  answer,
});
const healthy = manager('m1', { state: 'healthy' });
const starting = manager('m2', { state: 'unhealthy', status: 500 });
const unreachable = manager('m3', { state: 'silent', reason: 'ECONNREFUSED' });

describe('The wait for UCP after a restore', () => {
  it('names a manager that cannot be reached, and none that is only starting', () => {
    assert.match(waitingPhase([healthy, starting, unreachable]), /: m3 .*ECONNREFUSED/);
    assert.doesNotMatch(waitingPhase([healthy, starting]), /m\d/);
  });

  it('advises opening the port only if no unhealthy manager has responded', () => {
    assert.match(adviceForAll([unreachable]) ?? '', /443/);
    assert.equal(adviceForAll([starting, unreachable]), undefined);
  });
});
