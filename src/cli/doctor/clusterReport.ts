import pLimit from 'p-limit';
import { isStored } from '../../core/backups/backup';
import type { ClusterConfig } from '../../core/config/parse';
import { throwIfCancelled, type ErrorInfo } from '../../core/errors';
import type { ClusterStatus } from '../../core/model/model';
import type { Cell, Table } from '../../core/model/sheet';
import { defined } from '../../core/util/defined';
import { verdictReport, type VerdictReport } from '../../core/verdict/verdictReport';
import { failureLabel, HEALTH_DISPLAY } from '../../sheets/cluster';
import { storageText } from '../../text/figures';
import type { Cli } from '../cli';
import { backupDocument, type BackupDocument } from '../lookup/backupOutput';
import { queryClusterStatuses, type StatusResult } from '../lookup/clusterStatuses';
import { judgeCluster, type JudgedBackups } from '../lookup/clusterVerdict';
import { isCronStoppedFor, withLiveFindings } from './liveVerdict';
import { lookForCopies, type SeenCopy } from './lookForCopies';

/** A cluster in the `--json` output. Fields may be added, never changed. */
export interface ClusterDocument {
  name: string;
  system: string;
  vault: string;
  verdict: VerdictReport;
  /** Omitted if the cluster was not asked, and if `error` is set. */
  status?: ClusterStatus;
  error?: Omit<ErrorInfo, 'detail'>;
  backups: number;
  /** The newest backup of any kind. The one to restore from is in `verdict`. */
  lastBackup?: BackupDocument;
}

/** A cluster's verdict and health. */
export interface ClusterReport extends JudgedBackups {
  config: ClusterConfig;
  document: ClusterDocument;
  errorLabel: string | undefined;
  /** Its type has steps for a lost quorum. */
  canRecover: boolean;
  /** The copies of the verdict's backup. Undefined if the locations were not asked. */
  seenCopies: SeenCopy[] | undefined;
}

interface ReportOptions {
  /** Seconds, for each cluster. */
  timeout: number;
  offline?: boolean | undefined;
  keysMaxAgeMs?: number;
  /** Also asks the locations for the copies of the verdict's backup. */
  withCopies?: boolean;
}

const PARALLEL_LISTINGS = 8;

const NOT_ASKED: ErrorInfo = {
  code: 'cli.usage',
  category: 'usage',
  message: 'The backups are on the platform, which was not asked.',
  next: 'Run the command without --offline.',
};

/** Asks the clusters first, because the verdict uses what they report, such as new volumes or keys. */
export async function reportClusters(
  cli: Cli,
  clusters: readonly ClusterConfig[],
  { timeout, offline, withCopies, ...keys }: ReportOptions,
): Promise<ClusterReport[]> {
  const results = offline
    ? []
    : await queryClusterStatuses(cli, clusters, timeout, {
        testAccess: false,
        hasTimeoutOption: true,
        ...keys,
      });
  const systems = await cli.services.systems(clusters.map(({ system }) => system));
  const isCronStopped = await isCronStoppedFor(cli, clusters);
  const reports = await pLimit(PARALLEL_LISTINGS).map(clusters, async (config, index) => {
    const result = results[index];
    const { list, verdict } = await judgeCluster(cli, config, {
      platformError: offline ? NOT_ASKED : result?.error,
      platformTimeoutMs: timeout * 1000,
    });
    const unopened = verdict.reasons.find(({ code }) => code === 'notOpened');
    const step =
      unopened && (await (await import('./storedPassphrase')).replacePassphraseStep(cli, config));
    if (unopened && step) unopened.next += ` ${step}`;
    const seenCopies = withCopies
      ? await lookForCopies(cli, config, verdict.backup, timeout)
      : undefined;
    const findings = { status: result?.status, seenCopies, isCronStopped };
    const judged = await withLiveFindings(cli, config, { list, verdict }, findings);
    const definition = systems.find(({ id }) => id === config.system);
    return {
      ...judged,
      config,
      seenCopies,
      errorLabel: result?.error && failureLabel(result.error.code, definition),
      canRecover: definition?.capabilities.recovery !== undefined,
      document: clusterDocument(config, judged, result, cli.services.clock.now()),
    };
  });
  throwIfCancelled(cli.context.signal);
  return reports;
}

function clusterDocument(
  { name, system, backupFolder }: ClusterConfig,
  { list, verdict }: JudgedBackups,
  result: StatusResult | undefined,
  now: Date,
): ClusterDocument {
  const stored = list.backups.filter(isStored);
  const inFolder = stored.filter(({ copyOnly }) => copyOnly === undefined);
  const backups = inFolder.length > 0 ? inFolder : stored;
  const last = backups[0]?.files[0];
  return {
    name,
    system,
    vault: backupFolder,
    verdict: verdictReport(verdict, now),
    ...result,
    backups: backups.length,
    ...defined({
      lastBackup:
        last && backupDocument({ backupFolder: last.location ?? backupFolder, backup: last }),
    }),
  };
}

/** The table of `status`. */
export function clustersTable(rows: readonly Cell[][], { hasServers = false } = {}): Table {
  const names = hasServers ? ['Cluster', 'Server'] : ['Cluster'];
  const titles = [...names, 'Verdict', 'Restore from', 'Encrypted', 'Copies', 'Health'];
  return {
    id: 'clusters',
    title: '',
    noun: ['cluster', 'clusters'],
    columns: titles.map((title) => ({ title })),
    rows: rows.map((cells) => ({ cells })),
  };
}

/** A cluster's health for a row. */
export function healthText({ document: { status, error }, errorLabel }: ClusterReport): string {
  if (error?.code === 'config.secretMissing') return 'secret missing';
  if (status === undefined) return errorLabel ?? 'not asked';
  const { health, quorum, storage, unfinished } = status;
  const { word, tone } = HEALTH_DISPLAY[health];
  const voters = quorum ? ` (${quorum.alive}/${quorum.total} voters)` : '';
  return (
    (tone === 'good' ? word : word.toUpperCase()) +
    voters +
    (storage ? `, ${storageText(storage)}` : '') +
    (unfinished ? ', RESTORE UNFINISHED' : '')
  );
}
