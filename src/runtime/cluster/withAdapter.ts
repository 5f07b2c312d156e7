import { join } from 'node:path';
import { coreErrors } from '../../core/errors';
import type { AdapterFolders, ClusterDependencies, SystemDefinition } from '../../core/ports';
import { systemById } from '../../systems/registry';
import { openEncryptedTempFile } from '../state/encryptedTempFile';
import type { ResolvedCluster } from './resolvedCluster';

/** The folders and environment variables that an adapter gets. */
export interface AdapterEnvironment extends AdapterFolders {
  env: Readonly<Record<string, string | undefined>>;
}

/** Runs work with a cluster's adapter, and closes its connections afterwards. */
export async function withAdapter<T>(
  cluster: ResolvedCluster,
  { env, state }: AdapterEnvironment,
  run: (adapter: ClusterDependencies['adapter'], definition: SystemDefinition) => Promise<T>,
): Promise<T> {
  const { connected } = cluster;
  const definition = systemById(connected.system);
  if (definition === undefined) {
    throw coreErrors.unknownSystem({
      message: `Cluster "${connected.name}" has an unknown cluster type: "${connected.system}".`,
    });
  }
  const create = await definition.load();
  const openTempFile = () => openEncryptedTempFile(join(state, 'scratch'));
  const adapter = create(connected, env, {
    state,
    backupFolder: cluster.backupFolder,
    openTempFile,
  });
  try {
    return await run(adapter, definition);
  } finally {
    await adapter.close();
  }
}
