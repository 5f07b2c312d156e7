import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { RESTIC_IMAGE } from '../../../../src/core/incremental/settings';
import { startEngine } from '../../../programs/docker/engine';
import { nodeImageFiles } from '../../../programs/docker/nodeImage';
import { startRegistry } from '../../../programs/docker/registry';
import { run } from '../../../programs/processes';
import { startRelay } from '../../../programs/relay';
import { resticImageFiles } from '../../../programs/storage/restic';

/** Docker and containerd need no certificate for this name. */
export const REGISTRY = 'localhost:5000';

/**
 * Starts an engine with stand-ins for the images that the Dockerfile names, and a registry.
 *
 * @param atEnd gets what has to be stopped, in the reverse order
 */
export async function startImageBuilder(atEnd: (one: { stop: () => Promise<void> }) => void) {
  const registry = await startRegistry();
  atEnd(registry);
  const engine = await startEngine();
  atEnd(engine);
  const { folder, docker } = engine;
  const [address = '', port] = registry.address.split(':');
  /** Makes the registry reachable in the network of a process. */
  const serveTo = async (network: number) => {
    const to = { network: engine.node.pid, address, port: Number(port) };
    atEnd(await startRelay(folder, { network, port: 5000 }, to));
  };
  await serveTo(engine.node.pid);

  await docker('import', await nodeImageFiles(folder), 'node:26-bookworm-slim');
  await docker('import', await nodeImageFiles(folder, { hasNpm: true }), 'node:26-bookworm');
  const restic = join(folder, 'restic');
  await mkdir(join(restic, 'etc/ssl/certs'), { recursive: true });
  await writeFile(join(restic, 'etc/ssl/certs/ca-certificates.crt'), '');
  await run('tar', ['-xf', await resticImageFiles(), '-C', restic]);
  await run('tar', ['-cf', `${restic}.tar`, '-C', restic, '.']);
  await docker('import', `${restic}.tar`, RESTIC_IMAGE);
  return { engine, serveTo };
}
