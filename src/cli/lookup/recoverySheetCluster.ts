import { throwIfCancelled, toErrorInfo } from '../../core/errors';
import type { ClusterConfig } from '../../core/config/parse';
import { recoverySheetCluster, type RecoverySheetCluster } from '../../core/recovery/recoverySheet';
import type { Cli } from '../cli';
import { resolveDecryptionSecrets } from '../secrets';

/** Collects a cluster's current data for the recovery sheet. */
export async function loadRecoverySheetCluster(
  cli: Cli,
  config: ClusterConfig,
  withPassphrase = false,
): Promise<RecoverySheetCluster> {
  const { name, backupFolder, policy } = config;
  const { context, services, terminal } = cli;
  const { describeCopyRemotes } = await import('../../app/copyRemotes');
  const system = (await services.systems()).find(({ id }) => id === config.system);
  const backups = await (
    await services.openFolderOrCopies(backupFolder, context.log)
  )
    .list(name)
    .catch((error: unknown) => {
      throwIfCancelled(context.signal);
      return toErrorInfo(error).message;
    });
  const copies = policy?.copies?.map(({ to }) => to) ?? [];
  return recoverySheetCluster(config, system, {
    backups,
    remotes: await describeCopyRemotes(copies, terminal.env),
    env: terminal.env,
    passphrase: withPassphrase
      ? (await resolveDecryptionSecrets(cli, config)).passphrase
      : undefined,
  });
}
