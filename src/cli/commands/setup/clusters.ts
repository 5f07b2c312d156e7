import type { Command } from 'commander';
import pLimit from 'p-limit';
import { defined } from '../../../core/util/defined';
import { fromErrorInfo, throwIfCancelled } from '../../../core/errors';
import type { ErrorInfo } from '../../../core/errors';
import type { ClusterStatus } from '../../../core/model';
import { unfinishedText } from '../../../core/operations/replace/unfinishedText';
import { waysOutAdvice } from '../../../core/operations/replace/waysOut';
import { isStored } from '../../../core/backups/backup';
import { verdictReport, verdictText } from '../../../core/verdict/verdictReport';
import type { VerdictReport } from '../../../core/verdict/verdictReport';
import type { ClusterConfig } from '../../../core/config/parse';
import { queryClusterStatuses } from '../../lookup/clusterStatuses';
import type { StatusResult } from '../../lookup/clusterStatuses';
import { judgeCluster } from '../../lookup/clusterVerdict';
import type { JudgedBackups } from '../../lookup/clusterVerdict';
import { backupDocument } from '../../lookup/backupOutput';
import type { BackupDocument } from '../../lookup/backupOutput';
import { assertAllClustersValid } from '../../configuration';
import type { WithCli } from '../../cli';
import type { Column, Table } from '../../../core/sheet';
import { HEALTH_DISPLAY } from '../../../sheets/cluster';
import { verdictLabel, verdictTone } from '../../../sheets/verdict';
import { storageText } from '../../../text/figures';
import { parsePositiveInteger } from '../../options/optionValues';
import { withStopped } from '../../../core/verdict/stopped';

interface Options {
  status: boolean;
  timeout: number;
}

/** A cluster in the `--json` output. Fields may be added, never changed. */
export interface ClusterDocument {
  name: string;
  system: string;
  vault: string;
  verdict: VerdictReport;
  /** Omitted with --no-status, and if `error` is set. */
  status?: ClusterStatus;
  error?: Omit<ErrorInfo, 'detail'>;
  backups: number;
  /** The newest backup of any kind. The one to restore from is in `verdict`. */
  lastBackup?: BackupDocument;
}

type ClusterRow = JudgedBackups & { document: ClusterDocument; errorLabel: string | undefined };

const PARALLEL_LISTINGS = 8;

const NOT_ASKED: ErrorInfo = {
  code: 'cli.usage',
  category: 'usage',
  message: 'The backups are on the platform, which was not asked.',
  next: 'Leave out --no-status.',
};

export function clustersCommand(program: Command, withCli: WithCli): void {
  program
    .command('clusters')
    .description(
      'list the clusters of the configuration, whether each could be restored, and its health',
    )
    .option('--no-status', 'do not connect to the clusters')
    .option('--timeout <seconds>', 'how long to wait for each cluster', parsePositiveInteger, 10)
    .action(
      withCli<Options>(async (cli, _args, options) => {
        const { file, clusters, problems, hint } = await cli.configuration();
        const statusResults = options.status
          ? await queryClusterStatuses(cli, clusters, options.timeout, { testAccess: false })
          : [];
        const systems = await cli.services.systems();
        const rows = await pLimit(PARALLEL_LISTINGS).map(clusters, async (cluster, index) => {
          const result = statusResults[index];
          const { list, verdict } = await judgeCluster(cli, cluster, {
            platformError: options.status ? result?.error : NOT_ASKED,
            platformTimeoutMs: options.timeout * 1000,
          });
          const judged = {
            list,
            verdict: withStopped(verdict, result?.status?.stopped, cluster.name),
          };
          const labels = systems.find(({ id }) => id === cluster.system)?.errorLabels;
          return {
            ...judged,
            errorLabel: result?.error && labels?.[result.error.code],
            document: clusterDocument(cluster, judged, result, cli.services.clock.now()),
          };
        });
        const documents = rows.map(({ document }) => document);
        throwIfCancelled(cli.context.signal);
        cli.out.document({
          file,
          clusters: documents,
          problems: problems.map(({ cluster, line, message }) => ({ cluster, line, message })),
        });
        if (documents.length > 0) {
          const table = clusterTable(rows, options.status, cli.services.clock.now());
          cli.out.sheet({ tables: [table] });
        } else {
          cli.out.note(`There are no clusters in ${file}. ${hint}`.trim());
        }
        for (const { name, verdict, status, error } of documents) {
          if (verdict.state !== 'restorable') cli.out.note(`${name}: ${verdictText(verdict)}`);
          for (const warning of status?.warnings ?? []) cli.out.note(`${name}: ${warning}`);
          if (status?.unfinished !== undefined) {
            cli.out.note(
              `${name}: A restore is unfinished. ${unfinishedText(status.unfinished)}\n  ${cli.out.adviceText(waysOutAdvice(name, status.unfinished))}`,
            );
          }
          if (error !== undefined)
            cli.out.note(`${name}: ${error.message} [${error.code}]\n  ${error.next}`);
        }
        assertAllClustersValid(cli.out, { file, problems });
        const unread = rows
          .filter(({ document }) => document.backups === 0)
          .flatMap(({ list }) => list.unknown)
          .find(({ what }) => what === 'backupFolder' || what === 'manifest');
        if (unread !== undefined) throw fromErrorInfo(unread.error);
      }),
    );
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

const DROP_ORDER: Readonly<Record<string, number>> = { Leader: 1, Version: 2, 'Restore from': 3 };

function clusterTable(clusters: readonly ClusterRow[], withStatus: boolean, now: Date): Table {
  const healthTitles = withStatus ? ['Health', 'Version', 'Leader'] : [];
  const columns: Column[] = ['Name', 'System', 'Verdict', ...healthTitles, 'Restore from'].map(
    (title) => ({
      title,
      ...defined({ dropOrder: DROP_ORDER[title] }),
    }),
  );
  columns.push({ title: 'Backups', figures: 'count' });
  const rows = clusters.map(({ verdict, document, errorLabel }) => {
    const { name, system, status, error, backups } = document;
    const health = status ? healthCell(status) : (errorLabel ?? error?.code ?? 'unknown');
    const state = withStatus ? [health, status?.version ?? '-', status?.leader ?? '-'] : [];
    const label = { text: verdictLabel(verdict, now), tone: verdictTone(verdict) };
    return { cells: [name, system, label, ...state, verdict.backup?.id ?? '-', backups] };
  });
  return { id: 'clusters', title: '', noun: ['cluster', 'clusters'], columns, rows };
}

function healthCell({ health, quorum, storage, unfinished }: ClusterStatus): string {
  const { word, tone } = HEALTH_DISPLAY[health];
  const voters = quorum ? ` (${quorum.alive}/${quorum.total} voters)` : '';
  return (
    (tone === 'good' ? word : word.toUpperCase()) +
    voters +
    (storage ? `, ${storageText(storage)}` : '') +
    (unfinished ? ', RESTORE UNFINISHED' : '')
  );
}
