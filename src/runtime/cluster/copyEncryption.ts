import type { ClusterConfig } from '../../core/config/parse';
import { type ErrorInfo, isCancellation, toErrorInfo } from '../../core/errors';
import { loadSystem } from '../../systems/catalog';
import type { ResolvedCluster } from './resolvedCluster';

/**
 * How a cluster's unencrypted backups are copied. Plain data. With `error`, its secrets were not found, which stops only
 * the copies that need them.
 */
export type CopyEncryption =
  'none' | 'undecided' | Pick<ResolvedCluster, 'encryption' | 'decryption'> | { error: ErrorInfo };

/** @param resolve looks up a cluster's secrets, among which are no longer those of its connection */
export async function copyEncryptionOf(
  config: ClusterConfig,
  resolve: (config: ClusterConfig) => Promise<ResolvedCluster>,
): Promise<CopyEncryption> {
  if (config.encryption === 'none') return config.isEncryptionUndecided ? 'undecided' : 'none';
  const { secretFields = [] } = (await loadSystem(config.system)) ?? {};
  const fields = Object.entries(config.connection).filter(([name]) => !secretFields.includes(name));
  try {
    const { encryption, decryption } = await resolve({
      ...config,
      connection: Object.fromEntries(fields),
    });
    return { encryption, decryption };
  } catch (error) {
    if (isCancellation(error)) throw error;
    return { error: toErrorInfo(error) };
  }
}
