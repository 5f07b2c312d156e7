import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { configErrors } from '../core/config/configErrors';
import type { ClusterConfig, ConfigProblem } from '../core/config/parse';
import { CONFIG_FILE } from '../host/environment/userFolders';
import { type ClusterBackupError, coreErrors } from '../core/errors';
import type { Log } from '../core/ports';
import { tryParse } from '../core/util/catchErrors';
import { closestName, didYouMean } from '../text/closestName';
import { cliErrors } from './cliErrors';
import type { Output } from './terminal/output';
import type { Services } from './services';
import { absolutePath, type Terminal } from './terminal/terminal';
import { programCall } from './terminal/programCall';
import { shellWord } from '../text/escape';

/** The configuration of this invocation. */
export interface Configuration {
  file: string;
  clusters: readonly ClusterConfig[];
  /** Clusters that can't be used, and why. */
  problems: readonly ConfigProblem[];
  /** Settings that are used as written, but are probably mistakes. */
  warnings: readonly ConfigProblem[];
  /** Advice to show when a cluster is not found. */
  hint: string;
}

/** A configured backup folder, and the clusters that store their backups in it. */
export interface ConfiguredBackupFolder {
  folder: string;
  clusters: readonly ClusterConfig[];
}

/** Returns the path of the configuration file, whether or not it exists. */
export async function configurationFile(
  services: Services,
  terminal: Terminal,
  option: string | undefined,
): Promise<string> {
  const path = option ?? (terminal.env.CLUSTER_BACKUP_CONFIG || undefined);
  return path === undefined ? (await services.folders()).configFile : absolutePath(terminal, path);
}

/**
 * Reads the configuration: `--config`, else `CLUSTER_BACKUP_CONFIG`, else the user's own file. A file in the current
 * folder is never read automatically, because the author of a repository must not choose where tokens are sent.
 *
 * @throws `cli.noConfiguration`; `config.invalid` if the file as a whole is invalid, because its defaults (backup
 * folder,
 *   encryption) would differ from the intended ones
 */
export async function loadConfiguration(
  services: Services,
  terminal: Terminal,
  option: string | undefined,
  log: Log,
): Promise<Configuration> {
  const file = await configurationFile(services, terminal, option);
  const hint = localConfigHint(terminal, file);
  const parsed = await services.readConfig(file, log);
  if (parsed === undefined) {
    throw cliErrors.noConfiguration({
      message: `There is no configuration file ${file}.`,
      ...(hint !== '' && { next: `${hint} Otherwise, run "${programCall()} init".` }),
    });
  }
  const fileProblem = parsed.problems.find((p) => p.cluster === undefined);
  if (fileProblem !== undefined) throw invalidConfigError(file, fileProblem);
  const { clusters, problems, warnings = [] } = parsed;
  return { file, clusters, problems, warnings, hint };
}

/** @throws `core.unknownCluster`, `config.invalid` */
export function requireCluster(configuration: Configuration, name: string): ClusterConfig {
  const found = configuration.clusters.find((c) => c.name === name);
  if (found !== undefined) return found;
  const { file, problems } = configuration;
  const problem = problems.find((p) => p.cluster === name);
  if (problem !== undefined) throw invalidConfigError(file, problem);
  throw coreErrors.unknownCluster({
    message: `There is no cluster "${name}" in ${file}.`,
    next: [knownClustersText(configuration, name), configuration.hint].filter(Boolean).join(' '),
  });
}

/** Returns the backup folders of all clusters, without duplicates. */
export function configuredBackupFolders(configuration: Configuration): ConfiguredBackupFolder[] {
  const folders = new Set(configuration.clusters.map((c) => c.backupFolder));
  return [...folders].map((folder) => ({
    folder,
    clusters: configuration.clusters.filter((c) => c.backupFolder === folder),
  }));
}

/**
 * Reports every cluster with an invalid configuration. Commands that cover all clusters call this after printing their
 * result, so that the result does not look complete.
 *
 * @throws `config.invalid` if there is such a cluster
 */
export function assertAllClustersValid(out: Output, { file, problems }: ConfigProblems): void {
  const [first, ...others] = problems;
  for (const problem of others) out.warn(invalidConfigError(file, problem).message);
  if (first !== undefined) throw invalidConfigError(file, first);
}

/** Says nothing if there is a cluster with a mistake, because its error follows. */
export function noteNoClusters(
  out: Output,
  { file, hint, problems }: ConfigProblems & Pick<Configuration, 'hint'>,
): void {
  if (problems.length === 0) out.note(`There are no clusters in ${file}. ${hint}`.trim());
}

type ConfigProblems = Pick<Configuration, 'file' | 'problems'>;

export function invalidConfigError(file: string, problem: ConfigProblem): ClusterBackupError {
  return configErrors.invalid({ message: `${file}:${problem.line}: ${problem.message}` });
}

function knownClustersText({ clusters }: Configuration, typed: string): string {
  const names = clusters.map(({ name }) => name);
  return clusters.length === 0
    ? `To add a cluster, run "${programCall()} init".`
    : `${didYouMean(closestName(typed, names))}Known clusters: ${names.join(', ')}.`;
}

function localConfigHint(terminal: Terminal, file: string): string {
  const localFile = tryParse(() => join(terminal.cwd, CONFIG_FILE));
  if (localFile === undefined || localFile === file || !existsSync(localFile)) return '';
  return `There is a ${CONFIG_FILE} in this folder. It is not used automatically. If you trust it, add --config ${CONFIG_FILE}.`;
}

/** Returns what another command needs to find the cluster's configuration. */
export async function configOption(
  { services }: { services: Services },
  { file }: ClusterConfig,
): Promise<string> {
  return file === (await services.folders()).configFile ? '' : ` --config ${shellWord(file)}`;
}
