import type { RunContext } from '../../core/ports';
import type { ResolvedCluster } from '../cluster/resolvedCluster';
import { createCopyOperations } from './copyOperations';
import type { Runtime } from './runtime';
import { copyEncryptionOf } from '../cluster/copyEncryption';

export interface CopyHandOver {
  /** The caller copies the new backup. If this fails, the caller is gone. */
  handOverCopying?: () => Promise<void>;
}

/** Follows a new backup, also a safety backup. Never rejects. */
export async function copyIfCallerIsGone(
  runtime: Runtime,
  { cluster, handOverCopying }: CopyHandOver & { cluster: ResolvedCluster },
  context: RunContext,
): Promise<void> {
  const { backupFolder, config } = cluster;
  const targets = config?.policy?.copies ?? [];
  if (config === undefined || targets.length === 0) return;
  const encryption = await copyEncryptionOf(config, () => Promise.resolve(cluster));
  const request = {
    backupFolder,
    cluster: config.name,
    policy: config.policy,
    targets,
    encryption,
  };
  await handOverCopying?.()
    .catch(() => createCopyOperations(runtime).copyBackups(request, context))
    // The backup is made, and the activity log has the failure of its copy.
    .catch(() => undefined);
}
