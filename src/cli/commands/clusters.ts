import type { Command } from 'commander';
import { throwIfCancelled } from '../../core/errors';
import type { ErrorInfo } from '../../core/errors';
import type { ClusterStatus } from '../../core/model';
import { policyKey } from '../../core/policy/effective';
import { askClusters } from '../askClusters';
import { listBackups } from '../backups';
import type { FoundBackup } from '../backups';
import { backupDocument } from '../backupText';
import type { BackupDocument } from '../backupText';
import { refuseLeftOut } from '../configuration';
import type { WithCli } from '../cli';
import { table } from '../../text/terminal';
import { wholeNumber } from './activities';
import { ageText } from '../../text/figures';

interface Options {
  status: boolean;
  timeout: number;
}

/** A cluster as `--json` has it. Fields may be added, never changed. */
export interface ClusterDocument {
  name: string;
  system: string;
  vault: string;
  /** What the cluster says; absent with --no-status and where `error` says why. */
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
    .option('--timeout <seconds>', 'how long to wait for each cluster', wholeNumber, 10)
    .action(
      withCli<Options>(async (cli, _args, options) => {
        const { file, clusters, problems, hint } = await cli.configuration();
        const { found, failures } = await listBackups(cli, { adopt: false });
        const answers = options.status ? await askClusters(cli, clusters, options.timeout) : [];
        const backups = byCluster(found);
        const documents = clusters.map(({ name, system, vault }, index): ClusterDocument => {
          const own = backups.get(policyKey({ vault, name })) ?? [];
          const [last] = own;
          return {
            name,
            system,
            vault,
            ...answers[index],
            backups: own.length,
            ...(last !== undefined && { lastBackup: backupDocument(last) }),
          };
        });
        throwIfCancelled(cli.context.signal);
        cli.out.document({
          file,
          clusters: documents,
          problems: problems.map(({ cluster, line, message }) => ({ cluster, line, message })),
        });
        if (documents.length > 0) {
          cli.out.text(clusterTable(documents, options.status, cli.services.clock.now()));
        } else {
          cli.out.note(`There are no clusters in ${file}. ${hint}`.trim());
        }
        for (const { name, status, error } of documents) {
          for (const warning of status?.warnings ?? []) cli.out.note(`${name}: ${warning}`);
          if (error !== undefined) cli.out.note(`${name}: ${error.message} [${error.code}]`);
        }
        refuseLeftOut(cli.out, { file, problems });
        if (failures.length > 0) throw failures[0];
      }),
    );
}

function byCluster(found: readonly FoundBackup[]): Map<string, FoundBackup[]> {
  const backups = new Map<string, FoundBackup[]>();
  for (const one of found) {
    const key = policyKey({ vault: one.vault, name: one.backup.manifest.cluster });
    const own = backups.get(key);
    if (own === undefined) backups.set(key, [one]);
    else own.push(one);
  }
  return backups;
}

function clusterTable(
  clusters: readonly ClusterDocument[],
  withStatus: boolean,
  now: Date,
): string {
  const titles = [
    'NAME',
    'SYSTEM',
    ...(withStatus ? ['HEALTH', 'VERSION', 'LEADER'] : []),
    'BACKUPS',
    'LAST BACKUP',
  ];
  return table(
    titles.map((title) => (title === 'BACKUPS' ? { title, align: 'right' } : { title })),
    clusters.map(({ name, system, status, error, backups, lastBackup }) => [
      name,
      system,
      ...(withStatus ? [health(status, error), status?.version ?? '-', status?.leader ?? '-'] : []),
      String(backups),
      lastBackup === undefined ? 'never' : ageText(lastBackup.manifest.created, now),
    ]),
  );
}

function health(status: ClusterStatus | undefined, error: ClusterDocument['error']): string {
  if (status === undefined) return error?.code ?? 'unknown';
  const { health, quorum } = status;
  const words = { healthy: 'healthy', degraded: 'DEGRADED', noLeader: 'NO LEADER' }[health];
  return quorum === undefined ? words : `${words} (${quorum.alive}/${quorum.total} voters)`;
}
