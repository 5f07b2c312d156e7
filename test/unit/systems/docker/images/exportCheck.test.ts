import assert from 'node:assert/strict';
import { buffer } from 'node:stream/consumers';
import { pack } from 'tar-stream';
import { ExportCheck } from '../../../../../src/systems/docker/images/exportCheck';

const blob = (name: string, more: object = {}) => ({ digest: `sha256:${name}`, ...more });

async function check(files: Record<string, unknown>, without?: string): Promise<void> {
  const tar = pack();
  for (const [name, content] of Object.entries(files))
    if (name !== without) tar.entry({ name }, JSON.stringify(content));
  tar.finalize();
  const bytes = await buffer(tar);
  const exported = new ExportCheck('app:1');
  for (let at = 0; at < bytes.length; at += 7) exported.push(bytes.subarray(at, at + 7));
}

async function assertNeedsEach(files: Record<string, unknown>, optional: object = {}) {
  await check({ ...files, ...optional });
  for (const name of Object.keys(files))
    await assert.rejects(check({ ...files, ...optional }, name), /without all of its layers/, name);
}

describe('The check of an exported image', () => {
  it('needs each file that manifest.json names', async () => {
    await assertNeedsEach({
      'a/layer.tar': 'layer',
      'config.json': {},
      'manifest.json': [{ Config: 'config.json', Layers: ['a/layer.tar'] }],
    });
  });

  it('needs one whole platform of an index, which an attestation is not', async () => {
    const annotations = { 'vnd.docker.reference.type': 'attestation-manifest' };
    const foreign = blob('foreign', { urls: ['https://layers.test'] });
    await assertNeedsEach(
      {
        'blobs/sha256/config': {},
        'blobs/sha256/layer': 'layer',
        'blobs/sha256/arm': { config: blob('config'), layers: [foreign, blob('layer')] },
        'blobs/sha256/list': {
          manifests: [blob('amd'), blob('arm'), blob('proof', { annotations })],
        },
        'index.json': { manifests: [blob('list')] },
      },
      { 'blobs/sha256/proof': { config: blob('proof') }, 'manifest.json': null },
    );
  });

  it('ends at an index that names itself', async () => {
    const list = { manifests: [blob('list')] };
    await assert.rejects(check({ 'index.json': list, 'blobs/sha256/list': list }), /without all/);
  });
});
