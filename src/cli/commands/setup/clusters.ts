import type { Command } from 'commander';
import { defined } from '../../../core/util/defined';
import { throwIfCancelled } from '../../../core/errors';
import type { ErrorInfo } from '../../../core/errors';
import type { ClusterStatus } from '../../../core/model';
import { policyKey } from '../../../core/policy/effectivePolicy';
import { queryClusterStatuses } from '../../lookup/clusterStatuses';
import { listBackups } from '../../lookup/folderBackups';
import type { FoundBackup } from '../../lookup/folderBackups';
import { backupDocument } from '../../terminal/backupOutput';
import type { BackupDocument } from '../../terminal/backupOutput';
import { assertAllClustersValid } from '../../configuration';
import type { WithCli } from '../../cli';
import type { Column, Table } from '../../../core/sheet';
import { HEALTH_DISPLAY } from '../../../sheets/cluster';
import { parsePositiveInteger } from './activities';
import { ageText } from '../../../text/figures';

interface Options {
  status: boolean;
  timeout: number;
}

/** A cluster in the `--json` output. Fields may be added, never changed. */
export interface ClusterDocument {
  name: string;
  system: string;
  vault: string;
  /** Omitted with --no-status, and if `error` is set. */
  status?: ClusterStatus;
  error?: Omit<ErrorInfo, 'detail'>;
  backups: number;
  lastBackup?: BackupDocument;
}

export function clustersCommand(program: Command, withCli: WithCli): void {
  program
    .command('clusters')
    .description('list the clusters of the configuration, their health and their last backup')
    .option('--no-status', 'do not connect to the clusters')
    .option('--timeout <seconds>', 'how long to wait for each cluster', parsePositiveInteger, 10)
    .action(
      withCli<Options>(async (cli, _args, options) => {
        const { file, clusters, problems, hint } = await cli.configuration();
        const { found, failures } = await listBackups(cli, { adopt: false });
        const statusResults = options.status
          ? await queryClusterStatuses(cli, clusters, options.timeout, { testAccess: false })
          : [];
        const backups = groupByCluster(found);
        const documents = clusters.map(({ name, system, backupFolder }, index): ClusterDocument => {
          const clusterBackups = backups.get(policyKey({ backupFolder, name })) ?? [];
          const [last] = clusterBackups;
          return {
            name,
            system,
            vault: backupFolder,
            ...statusResults[index],
            backups: clusterBackups.length,
            ...defined({ lastBackup: last && backupDocument(last) }),
          };
        });
        throwIfCancelled(cli.context.signal);
        cli.out.document({
          file,
          clusters: documents,
          problems: problems.map(({ cluster, line, message }) => ({ cluster, line, message })),
        });
        if (documents.length > 0) {
          const table = clusterTable(documents, options.status, cli.services.clock.now());
          cli.out.sheet({ tables: [table] });
        } else {
          cli.out.note(`There are no clusters in ${file}. ${hint}`.trim());
        }
        for (const { name, status, error } of documents) {
          for (const warning of status?.warnings ?? []) cli.out.note(`${name}: ${warning}`);
          if (error !== undefined) cli.out.note(`${name}: ${error.message} [${error.code}]`);
        }
        assertAllClustersValid(cli.out, { file, problems });
        if (failures.length > 0) throw failures[0];
      }),
    );
}

function groupByCluster(found: readonly FoundBackup[]): Map<string, FoundBackup[]> {
  const backups = new Map<string, FoundBackup[]>();
  for (const one of found) {
    const key = policyKey({ backupFolder: one.backupFolder, name: one.backup.manifest.cluster });
    const clusterBackups = backups.get(key);
    if (clusterBackups === undefined) backups.set(key, [one]);
    else clusterBackups.push(one);
  }
  return backups;
}

const DROP_ORDER: Readonly<Record<string, number>> = { Leader: 1, Version: 2 };

function clusterTable(clusters: readonly ClusterDocument[], withStatus: boolean, now: Date): Table {
  const titles = ['Name', 'System', ...(withStatus ? ['Health', 'Version', 'Leader'] : [])];
  const columns: Column[] = titles.map((title) => ({
    title,
    ...defined({ dropOrder: DROP_ORDER[title] }),
  }));
  columns.push({ title: 'Backups', figures: 'count' }, { title: 'Last backup' });
  const rows = clusters.map(({ name, system, status, error, backups, lastBackup }) => {
    const health = status ? healthCell(status) : (error?.code ?? 'unknown');
    const state = withStatus ? [health, status?.version ?? '-', status?.leader ?? '-'] : [];
    const age = lastBackup ? ageText(lastBackup.manifest.created, now) : 'never';
    return { cells: [name, system, ...state, backups, age] };
  });
  return { id: 'clusters', title: '', noun: ['cluster', 'clusters'], columns, rows };
}

function healthCell({ health, quorum }: ClusterStatus): string {
  const { word, tone } = HEALTH_DISPLAY[health];
  const voters = quorum ? ` (${quorum.alive}/${quorum.total} voters)` : '';
  return (tone === 'good' ? word : word.toUpperCase()) + voters;
}
