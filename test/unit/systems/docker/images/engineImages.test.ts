import assert from 'node:assert/strict';
import type { DockerEngine } from '../../../../../src/systems/docker/engine/engine';
import { inspectImage } from '../../../../../src/systems/docker/images/engineImages';

async function fingerprintOf(Config: object, Created = '2026-01-01T00:00:00.1Z') {
  const image = { Id: 'any', Created, Config, RootFS: { Layers: ['shared'] } };
  const engine = { json: () => Promise.resolve(image) } as unknown as DockerEngine;
  return (await inspectImage(engine, 'db', new AbortController().signal))?.fingerprint;
}

describe('The fingerprint of an image', () => {
  it('differs between images with the same layers that were built in the same second', async () => {
    const all = await Promise.all([
      fingerprintOf({}),
      fingerprintOf({}, '2026-01-01T00:00:00.9Z'),
      fingerprintOf({ Labels: { version: '16' } }),
      fingerprintOf({ Volumes: { '/data': {} } }),
    ]);
    assert.equal(new Set(all).size, all.length);
  });

  it('does not depend on how an engine spells the settings', async () => {
    assert.equal(
      await fingerprintOf({ Labels: { a: '1', b: '2' }, Volumes: null }),
      await fingerprintOf({ Labels: { b: '2', a: '1' } }),
    );
  });
});
