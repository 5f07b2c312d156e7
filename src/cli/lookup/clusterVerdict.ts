import type { Backup } from '../../core/backups/backup';
import type { BackupList, LocationsToList } from '../../core/backups/backupList';
import { fallsBackToPlatform } from '../../core/backups/hostedPolicy';
import { newestRestorable } from '../../core/backups/restorable';
import { withUnopened } from '../../core/backups/observations';
import { type Verdict, verdictOf } from '../../core/verdict/verdict';
import type { ClusterConfig } from '../../core/config/parse';
import { type ErrorInfo, fromErrorInfo } from '../../core/errors';
import type { Cli } from '../cli';
import { resolveDecryptionSecrets } from '../secrets';
import { listBackupsOf } from './clusterBackups';
import { listPlatformInTime } from './hostedBackups';
import { startAgentStep } from '../terminal/laptop';

/** A cluster's verdict, and the backups that it was computed from. */
export interface JudgedBackups {
  list: BackupList;
  verdict: Verdict<Backup>;
}

interface VerdictOptions {
  /** Default: `ifNeeded`. */
  locations?: LocationsToList;
  platformTimeoutMs?: number;
  /** Why the platform is not asked. */
  platformError?: ErrorInfo | undefined;
}

/**
 * Lists a cluster's backups and judges them. It imports the files that wait for that, and never prompts for a secret.
 *
 * @throws `core.cancelled`
 */
export async function judgeCluster(
  cli: Cli,
  cluster: ClusterConfig,
  { locations = 'ifNeeded', platformTimeoutMs, platformError }: VerdictOptions = {},
): Promise<JudgedBackups> {
  const { services } = cli;
  const { dependsOnPlatform, judgedCluster } = await import('../../runtime/cluster/verdictSources');
  const definition = await services.system(cluster.system);
  const listPlatform = () =>
    platformError === undefined
      ? listPlatformInTime(cli, cluster, platformTimeoutMs)
      : Promise.reject(fromErrorInfo(platformError));
  const options = {
    locations,
    listPlatform: dependsOnPlatform(cluster, definition) ? listPlatform : undefined,
  };
  let list = await listBackupsOf(cli, cluster, { ...options, skipImport: true });
  if (list.unknown.some(({ what }) => what === 'import'))
    list = await listBackupsOf(cli, cluster, options);
  if (options.listPlatform === undefined && fallsBackToPlatform(definition, list)) {
    const withPlatform = await listBackupsOf(cli, cluster, { ...options, listPlatform });
    if (withPlatform.backups.length > 0) list = withPlatform;
  }
  list = withUnopened(list, await testSecrets(cli, cluster, list));
  const verdict = verdictOf(list, judgedCluster(cluster, definition), services.clock.now());
  const reasons = verdict.reasons.map(({ advice, ...reason }) => {
    if (reason.code === 'notRunning')
      return { ...reason, next: startAgentStep(cli.terminal.laptop) };
    return advice ? { ...reason, next: cli.out.adviceText(advice) } : reason;
  });
  return { list, verdict: { ...verdict, reasons } };
}

/** Tests the passphrase or key on the newest restorable backup. Without them, nothing is known. */
async function testSecrets(cli: Cli, cluster: ClusterConfig, { backups }: BackupList) {
  if (cluster.encryption === 'none') return undefined;
  const secrets = await resolveDecryptionSecrets({ ...cli, interactive: false }, cluster).catch(
    () => undefined,
  );
  if (secrets === undefined) return undefined;
  const { findUnopened } = await import('../../runtime/cluster/unopenedBackup');
  const { services } = cli;
  const backup = newestRestorable(
    backups.filter(({ hosted }) => !hosted),
    cluster,
    services.clock.now(),
  );
  return findUnopened(backup, secrets, (await services.folders()).state);
}
