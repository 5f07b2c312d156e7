import assert from 'node:assert/strict';
import { buffer } from 'node:stream/consumers';
import { pack } from 'tar-stream';
import { httpRequest } from '../http';
import type { ImageStore, RunningEngine } from './engine';

/**
 * Builds an image from `shell:1` and the file `/version`, with BuildKit. In the containerd store it adds the
 * provenance, as `docker build` does.
 */
export async function buildVersion(
  engine: RunningEngine,
  tag: string,
  version: string,
  store: ImageStore,
): Promise<void> {
  const context = pack();
  context.entry({ name: 'Dockerfile' }, 'FROM shell:1\nCOPY version /\n');
  context.entry({ name: 'version' }, version);
  context.finalize();
  const args = store === 'containerd' ? { BUILDKIT_ATTEST_PROVENANCE: 'mode=min' } : {};
  const query = new URLSearchParams({ version: '2', t: tag, buildargs: JSON.stringify(args) });
  const { status, body } = await httpRequest(`http://engine/build?${query.toString()}`, {
    socketPath: engine.socket,
    method: 'POST',
    body: await buffer(context),
    timeout: 60_000,
  });
  assert.ok(status === 200 && !body.includes('errorDetail'), body.toString());
}
