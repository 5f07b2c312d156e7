import type { ClusterConfig } from '../../core/config/parse';
import { fromErrorInfo } from '../../core/errors';
import { openHead, type StoredSource } from '../../core/operations/storedSource';
import { verifySource } from '../../core/operations/verifySource';
import type {
  DatabaseSource,
  DecryptionSecrets,
  RunContext,
  SnapshotReport,
} from '../../core/ports';
import { loadEncryptor } from '../cluster/createClusterDependencies';
import { formatOfSource } from '../cluster/sourceFormat';
import type { OperationsOptions } from '../messages/workerMessages';

/** The cluster's configuration, which may name a host for rehearsals. */
export type RehearsedCluster = Pick<ClusterConfig, 'name' | 'system' | 'connection' | 'policy'>;

/** Reads a backup's file to its end. @throws its damage */
export async function verifiedReport(
  stored: StoredSource,
  decryption: DecryptionSecrets,
  context: RunContext,
): Promise<SnapshotReport> {
  const format = await formatOfSource(stored);
  const deps = { format, encryptor: await loadEncryptor(), decryption };
  const { error, report } = await verifySource(stored, deps, context);
  if (error !== undefined) throw fromErrorInfo(error);
  return report;
}

/** @param read the report of the backup's own file, or of the backup as one file */
export async function databaseSourceOf(
  stored: StoredSource,
  read: SnapshotReport,
  { decryption, cluster }: { decryption: DecryptionSecrets; cluster: RehearsedCluster },
  { env, state }: OperationsOptions,
  context: RunContext,
): Promise<DatabaseSource> {
  const isRebuilt = stored.backup?.manifest.incremental && read.incremental === undefined;
  const report = isRebuilt ? await verifiedReport(stored, decryption, context) : read;
  const keys = { encryptor: await loadEncryptor(), decryption };
  const { name, system, connection, policy } = cluster;
  return {
    report,
    open: () => openHead(stored, keys, { ...context, progress: () => undefined }),
    data: report.incremental && (await stored.openData?.(keys)),
    cluster: { name, system, connection, host: policy?.rehearse?.host },
    env,
    state,
  };
}
