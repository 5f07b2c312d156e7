import type { ClusterConfig } from '../../core/config/parse';
import { recoverySheetCluster, type RecoverySheetCluster } from '../../core/recovery/recoverySheet';
import type { Cli } from '../cli';
import { resolveDecryptionSecrets } from '../secrets';
import type { JudgedBackups } from './clusterVerdict';

/** Collects a cluster's current data for the recovery sheet. */
export async function loadRecoverySheetCluster(
  cli: Cli,
  config: ClusterConfig,
  judged: JudgedBackups,
  withPassphrase = false,
): Promise<RecoverySheetCluster> {
  const { policy } = config;
  const { services, terminal } = cli;
  const { describeCopyRemotes } = await import('../../app/copyRemotes');
  const system = (await services.systems()).find(({ id }) => id === config.system);
  const copies = policy?.copies?.map(({ to }) => to) ?? [];
  const secrets = withPassphrase ? await resolveDecryptionSecrets(cli, config) : {};
  return recoverySheetCluster(config, system, {
    ...judged,
    now: services.clock.now(),
    access: await describeCopyRemotes(copies, terminal.env),
    env: terminal.env,
    passphrase: secrets.passphrase,
    previousPassphrases: secrets.previousPassphrases,
  });
}
