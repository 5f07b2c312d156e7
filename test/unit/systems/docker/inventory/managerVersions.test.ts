import assert from 'node:assert/strict';
import { newestManager, type NodeEngine } from '../../../../../src/systems/docker/cluster/engines';
import { newerManagerText } from '../../../../../src/systems/docker/inventory/readDefinitions';

const engine = (node: string, ServerVersion: string, manager = true) =>
  ({ node, manager, info: { ServerVersion } }) as NodeEngine;

const node = (name: string, version: string, Role = 'manager') => ({
  kind: 'node' as const,
  id: `node/${name}`,
  name,
  value: {
    ID: name,
    Version: { Index: 1 },
    Spec: { Role },
    Description: { Hostname: name, Engine: { EngineVersion: version } },
  },
});

describe('Docker Swarm: a backup with managers of different versions', () => {
  it('uses the newest manager, or the first of those with the same version', () => {
    const all = [engine('old', '20.10.24'), engine('new', '28.5.2'), engine('same', '28.5.3')];
    assert.equal(newestManager(all)?.node, 'new');
    assert.equal(newestManager([engine('w', '29.0.0', false), engine('m', '9.1.0')])?.node, 'm');
    assert.equal(newestManager([engine('w', '29.0.0', false)]), undefined);
  });

  it('names a newer manager whose settings the queried manager would drop', () => {
    const nodes = [node('one', '20.10.24'), node('two', '28.5.2')];
    assert.match(newerManagerText('20.10.24', nodes) ?? '', /two runs Docker 28\.5\.2.*20\.10\.24/);
    assert.equal(newerManagerText('28.5.1', nodes), undefined);
    assert.equal(newerManagerText('20.10.24', [node('w', '28.5.2', 'worker')]), undefined);
    assert.equal(newerManagerText(undefined, nodes), undefined);
  });
});
