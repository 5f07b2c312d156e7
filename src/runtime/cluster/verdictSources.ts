import { areDumpsOn } from '../../core/config/databases';
import type { SystemDefinition } from '../../core/ports';
import type { JudgedCluster } from '../../core/verdict/verdict';
import type { ClusterConfig } from '../../core/config/parse';
import { type ErrorInfo, isCancellation, toErrorInfo } from '../../core/errors';
import { policyKey } from '../../core/policy/effectivePolicy';
import { isHostedByDefault, isHostedMode } from '../../core/backups/hostedPolicy';
import { defined } from '../../core/util/defined';
import { loadSystem } from '../../systems/catalog';
import type { ListedCluster } from './clusterBackups';
import type { ResolvedCluster } from './resolvedCluster';

/** Where the backups that decide a cluster's verdict are. Plain data. */
export interface VerdictSources {
  cluster: ListedCluster;
  /** Set if the platform's backups count: the connection, or why there is none. */
  platform?: ResolvedCluster | { error: ErrorInfo } | undefined;
}

/** Whether backups on the platform count for a cluster's verdict: its type or its policy stores them there. */
export function dependsOnPlatform(
  { policy }: ListedCluster,
  definition: SystemDefinition | undefined,
): boolean {
  if (definition === undefined) return false;
  return isHostedByDefault(definition) || isHostedMode({ definition }, policy?.mode);
}

/**
 * Returns the parameters of the operation `verdictBackups`.
 *
 * @param resolve looks up the cluster's secrets; only called for a platform
 */
export async function verdictSourcesOf(
  { name, system, backupFolder, policy }: ClusterConfig,
  resolve: () => Promise<ResolvedCluster>,
): Promise<VerdictSources> {
  const cluster = { name, system, backupFolder, ...defined({ policy }) };
  if (!dependsOnPlatform(cluster, await loadSystem(system))) return { cluster };
  try {
    return { cluster, platform: await resolve() };
  } catch (error) {
    if (isCancellation(error)) throw error;
    return { cluster, platform: { error: toErrorInfo(error) } };
  }
}

/** Whether a cluster's policy makes exports, which can't be restored, instead of backups. */
export function schedulesExports(
  { policy }: ListedCluster,
  definition: SystemDefinition | undefined,
): boolean {
  return (
    definition?.capabilities.exports !== undefined && !isHostedMode({ definition }, policy?.mode)
  );
}

/** See `JudgedCluster.storage`. */
export function policyStorageOf(
  cluster: ListedCluster,
  definition: SystemDefinition | undefined,
): JudgedCluster['storage'] {
  if (definition === undefined || !dependsOnPlatform(cluster, definition)) return undefined;
  return isHostedMode({ definition }, cluster.policy?.mode) ? 'platform' : 'backupFolder';
}

/** Returns what `verdictOf` needs of a cluster. A schedule of exports says nothing about how recent a backup must be. */
export function judgedCluster(
  cluster: ListedCluster & Pick<ClusterConfig, 'connection' | 'off'> & EncryptedCluster,
  definition: SystemDefinition | undefined,
): JudgedCluster {
  const policy = schedulesExports(cluster, definition) ? undefined : cluster.policy;
  const selection = selectionOf(cluster, definition);
  return {
    name: cluster.name,
    key: policyKey(cluster),
    policy,
    ...defined({ selection, off: cluster.off, storage: policyStorageOf(cluster, definition) }),
    ...defined({ encryption: judgedEncryption(cluster) }),
  };
}

type EncryptedCluster = Pick<ClusterConfig, 'encryption' | 'isEncryptionUndecided' | 'policy'>;

/** See `JudgedCluster.encryption`. */
export function judgedEncryption(cluster: EncryptedCluster): JudgedCluster['encryption'] {
  if (cluster.encryption !== 'none') return 'on';
  if (cluster.policy?.copies === undefined) return undefined;
  return cluster.isEncryptionUndecided && 'undecided';
}

/** Returns what a cluster's entry says about the contents of its backups, if its type has such fields. */
export function selectionOf(
  { connection }: Pick<ClusterConfig, 'connection'>,
  definition: SystemDefinition | undefined,
): JudgedCluster['selection'] {
  const { selection, folders, permissions } = definition?.capabilities ?? {};
  return (
    selection && {
      rules: selection(connection),
      folders: folders?.decisions(connection),
      ...defined({ allowed: permissions?.filter((field) => connection[field] === true) }),
      ...(areDumpsOn({ connection }) && { areDumpsOn: true }),
    }
  );
}
