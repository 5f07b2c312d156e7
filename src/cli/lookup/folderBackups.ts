import { basename, dirname, resolve } from 'node:path';
import { coreErrors, fromErrorInfo, toErrorInfo } from '../../core/errors';
import type { BackupFile } from '../../core/model';
import type { BackupFolder, BackupFolderProblem } from '../../core/ports';
import { isRemote, locationText } from '../../core/copies/copyAddress';
import { clusterOfFolder, samePath } from '../../core/util/paths';
import type { Cli } from '../cli';
import { cliErrors } from '../cliErrors';
import { invalidConfigError, configuredBackupFolders } from '../configuration';
import type { ConfiguredBackupFolder } from '../configuration';
import { importWaitingFiles } from './clusterBackups';
import { findHostedBackup, hostedHint } from './hostedBackups';
import type { FoundHosted } from './hostedBackups';

/** A backup and the backup folder that contains it. */
export interface FoundBackup {
  /** Absolute folder. */
  backupFolder: string;
  backup: BackupFile;
}

export interface BackupList {
  found: FoundBackup[];
  /** The errors of backup folders that could not be read. Their backups are missing from the list. */
  failures: unknown[];
  /** Backups that are missing from the list because their manifests can't be read. */
  problems: BackupFolderProblem[];
  /** A backup folder is empty or lost, and a location with its copies could not be searched. */
  copiesUnknown?: boolean;
}

/** The minimum length of a partial ID. */
const MIN_PARTIAL_ID_LENGTH = 6;

/**
 * Lists the backups of all configured backup folders, newest first.
 *
 * @param options.backupFolder only the backup folder in this folder
 * @param options.adopt first imports files that were put into a backup folder by hand, and cleans up after crashes
 */
export async function listBackups(
  cli: Cli,
  options: { cluster?: string | undefined; backupFolder?: string; adopt: boolean },
): Promise<BackupList> {
  const result: BackupList = { found: [], failures: [], problems: [] };
  for (const configured of configuredBackupFolders(await cli.configuration())) {
    if (options.backupFolder !== undefined && !samePath(configured.folder, options.backupFolder))
      continue;
    if (options.adopt) await importWaitingFiles(cli, configured.folder);
    let failure: unknown;
    try {
      const backupFolder = await cli.services.openFolderOrCopies(
        configured.folder,
        cli.context.log,
      );
      const backups = await backupFolder.list(options.cluster);
      const named =
        options.cluster === undefined ? withConfiguredNames(backups, configured) : backups;
      for (const backup of named) result.found.push({ backupFolder: configured.folder, backup });
      const problems = listingProblems(backupFolder, options.cluster);
      result.problems.push(...problems);
      // A whole cluster folder is unreadable, not just a manifest, so the number of missing backups is unknown.
      const folderProblems = problems.filter(({ path }) => dirname(path) === configured.folder);
      if (backups.length > 0) {
        result.failures.push(...folderProblems.map(({ error }) => fromErrorInfo(error)));
      }
      if (backups.length > 0) continue;
      // A backup folder in which nothing can be read is not empty.
      if (problems[0] !== undefined) failure = fromErrorInfo(problems[0].error);
    } catch (error) {
      failure = error;
    }
    const copies = await listFallbackCopies(cli, configured, options.cluster, failure);
    result.found.push(...copies.found);
    if (copies.isUnknown) result.copiesUnknown = true;
    if (failure !== undefined && !copies.isComplete) result.failures.push(failure);
  }
  result.found.sort((a, b) =>
    createdTime(a) < createdTime(b) ? 1 : createdTime(a) > createdTime(b) ? -1 : 0,
  );
  return result;
}

/** Returns what the backup folder's last listing could not read, for one cluster or for all. */
function listingProblems(
  backupFolder: BackupFolder,
  cluster: string | undefined,
): BackupFolderProblem[] {
  return backupFolder
    .problems()
    .filter(({ path }) => cluster === undefined || basename(dirname(path)) === cluster);
}

/**
 * Lists the copies of a backup folder that is unreadable or empty, because it may have been lost with its disk.
 *
 * @param failure the error from reading the backup folder
 * @returns `isComplete`: every cluster has a location that could be read
 */
async function listFallbackCopies(
  cli: Cli,
  { folder, clusters }: ConfiguredBackupFolder,
  cluster: string | undefined,
  failure: unknown,
): Promise<{ found: FoundBackup[]; isComplete: boolean; isUnknown: boolean }> {
  const found: FoundBackup[] = [];
  let isComplete = true;
  let isUnknown = false;
  for (const { name, policy } of clusters) {
    if (cluster !== undefined && name !== cluster) continue;
    const locations = policy?.copies?.map(({ to }) => to) ?? [];
    const copies = await searchLocations(cli, name, locations);
    if (copies === 'unknown') isUnknown = true;
    if (copies === 'unknown' || locations.length === 0) isComplete = false;
    if (typeof copies === 'string') continue;
    const reason =
      failure === undefined
        ? `The backup folder ${folder} has no backups of "${name}".`
        : toErrorInfo(failure).message;
    cli.out.warn(`${reason} Using the copies at ${locationText(copies.at)}.`);
    found.push(...copies.backups.map((backup) => ({ backupFolder: copies.at, backup })));
  }
  return { found, isComplete, isUnknown };
}

/** The locations that a command failed to list, so that it waits only once for each. */
const failedLocations = new WeakMap<Cli, Set<string>>();

/** Returns a cluster's copies at the first location that has any. */
async function searchLocations(
  cli: Cli,
  cluster: string,
  locations: readonly string[],
): Promise<{ at: string; backups: BackupFile[] } | 'none' | 'unknown'> {
  const skipped = failedLocations.get(cli) ?? new Set<string>();
  failedLocations.set(cli, skipped);
  let isKnown = true;
  for (const at of locations) {
    if (isRemote(at) && !skipped.has(at)) {
      const { findListingProblem } = await import('../../app/openFolderOrCopies');
      const reason = await findListingProblem(at, cluster, cli.context.signal);
      if (reason !== undefined) {
        skipped.add(at);
        cli.out.warn(`Whether ${locationText(at)} has copies is not known, because ${reason}`);
      }
    }
    const copies = skipped.has(at)
      ? undefined
      : await (await cli.operations()).firstCopies({ cluster, locations: [at] }, cli.context);
    if (copies === undefined) isKnown = false;
    else if (copies.backups.length > 0) return copies;
  }
  return isKnown ? 'none' : 'unknown';
}

/** Returns the backups with the cluster names that the configuration uses. */
function withConfiguredNames(
  backups: readonly BackupFile[],
  { clusters }: ConfiguredBackupFolder,
): BackupFile[] {
  const names = new Map<string, string>();
  return backups.map((backup) => {
    const { cluster } = backup.manifest;
    const name = names.get(cluster) ?? clusterOfFolder(clusters, cluster)?.name ?? cluster;
    names.set(cluster, name);
    return name === cluster
      ? backup
      : { ...backup, manifest: { ...backup.manifest, cluster: name } };
  });
}

/**
 * Finds a backup by its ID, file name or path, or by a unique prefix or suffix of its ID (at least 6 characters).
 *
 * @throws `core.unknownBackup`, `cli.ambiguousBackup`, or the error of an unreadable backup folder
 */
export async function findBackup(cli: Cli, text: string): Promise<FoundBackup> {
  const found = await tryFindBackup(cli, text, { adopt: true });
  if (found !== undefined) return found;
  const { file, problems } = await cli.configuration();
  // The backup may be in the backup folder of a cluster with an invalid configuration.
  for (const problem of problems)
    cli.out.warn(`Not searched: ${invalidConfigError(file, problem).message}`);
  const hint = await hostedHint(cli);
  throw coreErrors.unknownBackup({
    message: `There is no backup "${text}" in the backup folders of ${file}.`,
    next: [
      'Run "cluster-backup list" to see the IDs and file names.',
      ...(hint === undefined ? [] : [hint]),
    ].join(' '),
  });
}

/**
 * Like `findBackup`, but also searches the backups on platforms.
 *
 * @throws `core.unknownBackup`, `cli.ambiguousBackup`, or the error of an unreadable backup folder
 */
export async function findAnyBackup(cli: Cli, text: string): Promise<FoundBackup | FoundHosted> {
  const found = await tryFindBackup(cli, text, { adopt: true });
  return found ?? (await findHostedBackup(cli, text)) ?? (await findBackup(cli, text));
}

/**
 * Like `findBackup`, but returns undefined if nothing matches.
 *
 * @param options.adopt searches again after importing the files that were put into the backup folders by hand
 */
export async function tryFindBackup(
  cli: Cli,
  text: string,
  options: { adopt: boolean },
): Promise<FoundBackup | undefined> {
  const chosen = cli.chosenBackups.get(text);
  if (chosen !== undefined) return 'backup' in chosen ? chosen : undefined;
  let unreadable: BackupFolderProblem | undefined;
  for (const adopt of options.adopt ? [false, true] : [false]) {
    const { found, failures, problems } = await listBackups(cli, { adopt });
    const matches = matchBackups(found, text, cli.terminal.cwd);
    const exact = matches[0]?.backup.manifest.id === text.toUpperCase();
    // An unreadable backup folder may contain another backup with the same prefix.
    if (failures.length > 0 && !exact) throw failures[0];
    if (matches.length > 1) throw ambiguousBackupError(text, matches);
    if (matches[0] !== undefined) return matches[0];
    unreadable = problems.find(({ path }) => matchesFileName(path, text));
  }
  if (!options.adopt) return undefined;
  const copy = await findBackupInCopies(cli, text);
  if (copy === undefined && unreadable !== undefined) throw fromErrorInfo(unreadable.error);
  return copy;
}

/**
 * Whether a text matches a file in the backup folder: by its name, or by the end of the ID, which is part of the name.
 */
function matchesFileName(path: string, text: string): boolean {
  const file = basename(path).toLowerCase();
  const name = text.toLowerCase();
  return (
    file.startsWith(`${name}.`) || (/^[0-9a-z]{6,26}$/.test(name) && file.includes(name.slice(-6)))
  );
}

/** Searches the copies, for users who have lost the backup folder or never had it on this machine. */
async function findBackupInCopies(cli: Cli, text: string): Promise<FoundBackup | undefined> {
  const { clusters } = await cli.configuration();
  const locations = new Set(
    clusters.flatMap(({ policy }) => policy?.copies?.map(({ to }) => to) ?? []),
  );
  for (const location of locations) {
    try {
      const backupFolder = await cli.services.openFolderOrCopies(location, cli.context.log);
      const found = (await backupFolder.list()).map((backup) => ({
        backupFolder: location,
        backup,
      }));
      const matches = matchBackups(found, text, cli.terminal.cwd);
      if (matches.length > 1) throw ambiguousBackupError(text, matches);
      if (matches[0] === undefined) continue;
      cli.out.note(
        `The backup folder does not contain this backup. Using its copy at ${locationText(location)}.`,
      );
      return matches[0];
    } catch (error) {
      const info = toErrorInfo(error);
      if (info.category === 'cancelled' || info.category === 'usage') throw error;
      cli.out.warn(`Not searched: ${info.message}`);
    }
  }
  return undefined;
}

/**
 * Returns the backups that match a text. Only the most exact kind of match counts.
 *
 * @param folder the base for a relative path in the text
 */
export function matchBackups(
  found: readonly FoundBackup[],
  text: string,
  folder: string,
): FoundBackup[] {
  const id = text.toUpperCase();
  const matchers: ((b: BackupFile) => boolean)[] = [
    ({ manifest }) => manifest.id === id,
    ({ manifest }) => manifest.file === text,
    // The path, as `create` prints it.
    ({ path }) => samePath(path, resolve(folder, text)),
    ({ manifest }) =>
      id.length >= MIN_PARTIAL_ID_LENGTH &&
      (manifest.id.startsWith(id) || manifest.id.endsWith(id)),
  ];
  for (const matches of matchers) {
    const hits = found.filter(({ backup }) => matches(backup));
    if (hits.length > 0) return hits;
  }
  return [];
}

function ambiguousBackupError(text: string, matches: readonly FoundBackup[]) {
  const list = matches
    .slice(0, 10)
    .map(({ backup: { manifest } }) => `${manifest.id} (${manifest.file})`)
    .join(', ');
  const more = matches.length > 10 ? ` and ${matches.length - 10} more` : '';
  return cliErrors.ambiguousBackup({
    message: `"${text}" matches ${matches.length} backups: ${list}${more}.`,
  });
}

function createdTime({ backup }: FoundBackup): string {
  return backup.manifest.created;
}
