import assert from 'node:assert/strict';
import { otherSwarmNotices } from '../../../../../src/systems/docker/restore/plan/notices';
import { sourceWith, targetWith } from '../../../../support/swarm/restoring';

describe('The line about a backup of another swarm', () => {
  const codesFor = (id: string) => {
    const swarm = { id, nodes: 0, managers: 0, autolock: false };
    const manifest = { ...sourceWith({}).manifest, swarm };
    return otherSwarmNotices(manifest, targetWith({})).map(({ code }) => code);
  };

  it('is left out if the file does not name its swarm', () => {
    assert.deepEqual(codesFor('swarm2'), ['swarm.otherSwarm']);
    assert.deepEqual(codesFor(''), []);
  });
});
