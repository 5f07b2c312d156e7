import assert from 'node:assert/strict';
import type { Definition } from '../../../../../src/systems/docker/archive/layout';
import type { TargetNode } from '../../../../../src/systems/docker/changes/model';
import { targetNodeFor } from '../../../../../src/systems/docker/changes/targetNode';
import { engineBackup, engineWith } from '../../../../support/swarm/containers';

const swarmNode = (name: string, ID: string): Definition => ({
  id: `node/${name}`,
  kind: 'node',
  name,
  value: { ID },
});

const volumeOn = (node: string, CreatedAt: string): Definition => ({
  id: `volume/${node}/data`,
  kind: 'volume',
  name: 'data',
  node,
  value: { CreatedAt },
});

/** Returns the target nodes of the saved nodes `a` and `b`. */
function targetsOf(
  saved: Definition[],
  nodes: Partial<TargetNode>[],
  { live = [] as Definition[], manifest = {} } = {},
) {
  const source = engineBackup(saved);
  Object.assign(source.manifest, manifest);
  const usual = { name: '', id: undefined, role: 'worker', labels: {}, reached: true };
  const target = { ...engineWith(live), nodes: nodes.map((node) => ({ ...usual, ...node })) };
  return ['a', 'b'].map((name) => targetNodeFor(name, { source, target, choices: {} })?.name);
}

describe('The target node of a restore', () => {
  const swarm = [swarmNode('a', '1'), swarmNode('b', '2')];
  const volumes = [volumeOn('a', 'Monday'), volumeOn('b', 'Friday')];

  it('is the node with the same ID, although another has its name now', () => {
    const nodes = [
      { name: 'b', id: '1' },
      { name: 'a', id: '3' },
    ];
    assert.deepEqual(targetsOf(swarm, nodes), ['b', undefined]);
  });

  it('is the replacement with the same name while the saved node is down', () => {
    const nodes = [
      { name: 'a', id: '3' },
      { name: 'a.1', id: '1', isDown: true },
    ];
    assert.deepEqual(targetsOf(swarm, nodes), ['a', undefined]);
  });

  it('is the engine with the same ID, unless two clones have it', () => {
    const manifest = { nodeIds: { a: '1', b: '2' } };
    const nodes = [
      { name: 'x', engineId: '1' },
      { name: 'y', engineId: '2' },
      { name: 'z', engineId: '2' },
    ];
    assert.deepEqual(targetsOf(volumes, nodes, { manifest }), ['x', undefined]);
  });

  it('has the same volume, if a whole backup of an earlier release has no IDs', () => {
    const live = [volumeOn('x', 'Monday'), volumeOn('y', 'Sunday')];
    const nodes = [{ name: 'x' }, { name: 'y' }];
    assert.deepEqual(targetsOf(volumes, nodes, { live }), ['x', undefined]);
    const manifest = { only: [{ kind: 'volume', name: 'data' }] };
    assert.deepEqual(targetsOf(volumes, nodes, { live, manifest }), [undefined, undefined]);
  });
});
