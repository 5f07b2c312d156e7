import assert from 'node:assert/strict';
import { processorNotices } from '../../../../../src/systems/docker/restore/plan/processorNotices';
import { container, engineBackup, engineWith } from '../../../../support/swarm/containers';

function warningFor(architecture: string | undefined, kind: string): string {
  const source = engineBackup([container('web')]);
  source.manifest.engine = { ...source.manifest.engine, name: 'node1', architecture };
  source.manifest.images = [{ name: 'shop-web', folder: 'images/a', nodes: ['node1'] }];
  const target = engineWith([], 'new');
  target.engine.architecture = 'x86_64';
  return processorNotices({ source, target, choices: {} }, [{ id: `${kind}/node1/web`, kind }])
    .map(({ title, detail }) => `${title}. ${detail}`)
    .join();
}

describe('the plan of a restore to another processor', () => {
  it('warns of the images and of the files of databases', () => {
    assert.match(warningFor('aarch64', 'container'), /arm64.* new is amd64.*emulation.*shop-web/);
    assert.match(warningFor('aarch64', 'volume'), /amd64\. A database/);
  });

  it('has no warning for a network, another name of the processor, or an unknown processor', () => {
    assert.equal(warningFor('aarch64', 'network'), '');
    assert.equal(warningFor('amd64', 'container'), '');
    assert.equal(warningFor(undefined, 'container'), '');
  });
});
