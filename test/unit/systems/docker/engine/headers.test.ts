import assert from 'node:assert/strict';
import { readCustomHeaders } from '../../../../../src/systems/docker/engine/dockerFiles';
import { expectError } from '../../../../support/expectError';

describe('custom headers for a Docker engine', () => {
  const of = (variable: string) => readCustomHeaders('/nowhere', variable);

  it('are read as the docker command reads them', async () => {
    assert.deepEqual(await of('X-One=1,"X-Two=a,b"'), { 'X-One': '1', 'X-Two': 'a,b' });
    assert.deepEqual(await of('X-Token=a=b'), { 'X-Token': 'a=b' });
    assert.deepEqual(await of(''), {});
  });

  it('are refused without showing their value if they are malformed', async () => {
    const error = await expectError(of('hush'), 'docker.badConnection');
    assert.ok(!error.message.includes('hush'));
  });
});
