import { counted } from '../../../text/figures';
import { queryClusterStatuses } from '../../lookup/clusterStatuses';
import { judgeCluster } from '../../lookup/clusterVerdict';
import { checkVerdict, withFailedRestore } from '../../doctor/checkBackups';
import { isCronStoppedFor, withLiveFindings } from '../../doctor/liveVerdict';
import { lookForCopies } from '../../doctor/lookForCopies';
import { checkCluster } from '../../doctor/checkCluster';
import type { Check } from '../../doctor/check';
import type { Cli } from '../../cli';
import { cliErrors, EXIT } from '../../cliErrors';
import { invalidConfigError, configuredBackupFolders, requireCluster } from '../../configuration';
import { checkBackupFolder } from '../../doctor/checkBackupFolder';
import { printable } from '../../../text/escape';
import { findDamage } from '../../doctor/checkRestore';

const STATE_LABELS = { ok: 'ok  ', warning: 'WARN', bad: 'BAD ' } as const;

/** `status --deep`. @param name default: all clusters */
export async function checkEverything(
  cli: Cli,
  name: string | undefined,
  timeout: number,
): Promise<void> {
  const configuration = await cli.configuration();
  const clusters =
    name === undefined ? configuration.clusters : [requireCluster(configuration, name)];
  const statusResults = queryClusterStatuses(cli, clusters, timeout, {
    hasTimeoutOption: true,
    // The check of the encryption reports a missing passphrase.
    needsPassphrase: false,
  });
  const checks = await checkConfiguration(cli);
  for (const cluster of clusters) checks.push(...(await findDamage(cli, cluster)));
  for (const backupFolder of configuredBackupFolders(configuration)) {
    if (name !== undefined && backupFolder.folder !== clusters[0]?.backupFolder) continue;
    checks.push(...(await checkBackupFolder(cli, backupFolder.folder, backupFolder.clusters)));
  }
  const isCronStopped = await isCronStoppedFor(cli, clusters);
  for (const [at, cluster] of clusters.entries()) {
    const result = (await statusResults)[at] ?? {};
    const judged = await judgeCluster(cli, cluster, { platformError: result.error });
    const seenCopies = await lookForCopies(cli, cluster, judged.verdict.backup, timeout);
    const findings = { status: result.status, seenCopies, isCronStopped };
    const current = await withLiveFindings(cli, cluster, judged, findings);
    const verdictFinding = checkVerdict(current, cli.services.clock.now());
    const clusterChecks = await checkCluster(cli, cluster, result, judged);
    const shownVerdict = withFailedRestore(verdictFinding, clusterChecks);
    checks.push({ of: cluster.name, what: 'verdict', ...shownVerdict }, ...clusterChecks);
    if (current.verdict.state !== 'restorable') cli.outcome.exit = EXIT.incomplete;
  }
  cli.out.document({ checks });
  cli.out.text(checks.map(checkText).join(''));
  const bad = checks.filter(({ state }) => state === 'bad').length;
  if (bad > 0) {
    throw cliErrors.unwell({
      message: `${bad} of ${counted(checks.length, 'check')} found a problem.`,
    });
  }
}

function checkText({ of, what, state, message, next }: Check): string {
  const name = what === 'vault' ? 'backup folder' : what;
  const subject = of === what ? of : `${of}, ${name}`;
  const advice = next === undefined || next === '' ? '' : `      Next: ${printable(next)}\n`;
  return `${STATE_LABELS[state]}  ${printable(subject)}: ${printable(message)}\n${advice}`;
}

async function checkConfiguration(cli: Cli): Promise<Check[]> {
  const { file, clusters, problems, hint } = await cli.configuration();
  const what = 'configuration' as const;
  const broken = problems.map((problem): Check => {
    const { message, next } = invalidConfigError(file, problem);
    return { of: problem.cluster ?? what, what, state: 'bad', message, next };
  });
  if (broken.length > 0) return broken;
  const message = `${file} has ${counted(clusters.length, 'cluster')}.`;
  if (clusters.length > 0) return [{ of: what, what, state: 'ok', message }];
  const next = `Restore the configuration file, or add a cluster to it. ${hint}`.trim();
  return [{ of: what, what, state: 'bad', message: `${message} No backups are made.`, next }];
}
