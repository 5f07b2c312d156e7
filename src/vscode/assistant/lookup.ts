import type { ClusterEntry } from '../../runtime/cluster/clusterEntry';
import { type Backup, isStored, newerFirst } from '../../core/backups/backup';
import type { BackupList, LocationsToList } from '../../core/backups/backupList';
import { platformBackupsOf } from '../../core/backups/platformBackups';
import { newestRestorable } from '../../core/backups/restorable';
import { type ErrorInfo, fromErrorInfo, isCancellation, toErrorInfo } from '../../core/errors';
import { chooseBackupAtTime } from '../../core/history/backupAtTime';
import { parsePastTime, type PastTime } from '../../core/time/pastTime';
import { suggestsSecret } from '../../core/search/guardedSearch';
import { defined } from '../../core/util/defined';
import { tools } from '../../ids';
import { truncatedListText } from '../../text/figures';
import { PARTLY_LISTED, reportProblem } from './problems';
import { firstOf, shownBackupRef, shownText, shownTime } from './results';
import { inputError, type ToolContext } from './tool';

/** Two configuration files can use the same name. Such a cluster is named with its file. */
export function nameOf(
  { config, key }: ClusterEntry,
  { entries }: Pick<ToolContext, 'entries'>,
): string {
  return entries.some((one) => one.key !== key && one.config.name === config.name)
    ? key
    : config.name;
}

/** Without a name, returns the only cluster. */
export function findCluster(name: string | undefined, context: ToolContext): ClusterEntry {
  const { entries } = context;
  const [found, other] = entries.filter(
    (entry) => name === undefined || nameOf(entry, context) === name,
  );
  if (found !== undefined && other === undefined) return found;
  if (entries.length === 0) {
    throw inputError(
      'No cluster is configured, or the configuration has errors.',
      `Call ${tools.verdicts} to see which.`,
    );
  }
  throw inputError(
    name === undefined ? 'There are several clusters.' : `There is no cluster "${name}".`,
    `Set "cluster" to one of: ${truncatedListText(entries.map((entry) => nameOf(entry, context)))}. ${tools.verdicts} lists all.`,
  );
}

/** Without a name, returns all clusters. */
export function findClusters(name: string | undefined, context: ToolContext) {
  return name === undefined ? context.entries : [findCluster(name, context)];
}

/** Lists the backups again, also those on a platform that does not count for the verdict. */
export async function listBackups(
  entry: ClusterEntry,
  locations: LocationsToList,
  context: ToolContext,
): Promise<BackupList> {
  const { name, system, backupFolder, policy } = entry.config;
  const cluster = { name, system, backupFolder, ...defined({ policy }) };
  const [stored, platform] = await Promise.all([
    context.call(entry, 'clusterBackups', { cluster, locations }),
    listOnPlatform(entry, context),
  ]);
  const unread = platform.errors.map((error) => ({
    what: 'platform' as const,
    where: name,
    error,
  }));
  return {
    ...stored,
    backups: [...stored.backups, ...platform.backups].sort(newerFirst),
    unknown: [...stored.unknown, ...unread],
  };
}

async function listOnPlatform(
  entry: ClusterEntry,
  context: ToolContext,
): Promise<{ backups: Backup[]; errors: ErrorInfo[] }> {
  if (entry.definition.capabilities.hosted === undefined) return { backups: [], errors: [] };
  try {
    const listing = await context.call(entry, 'listHosted', {
      cluster: await context.resolve(entry),
    });
    const errors = listing.warnings.map((message) => ({ ...PARTLY_LISTED, message }));
    return { backups: platformBackupsOf(listing), errors };
  } catch (error) {
    if (isCancellation(error)) throw error;
    return { backups: [], errors: [toErrorInfo(error)] };
  }
}

/** Returns the parts of a list that could not be read. */
export function notListed({ unknown }: Pick<BackupList, 'unknown'>, context: ToolContext) {
  return firstOf(unknown, 5, ({ what, error }) => ({ what, ...reportProblem(error, context) }));
}

/** A label is free text, so one that mentions a secret is left out. */
export function labelOf(backup: Backup): string | undefined {
  const label = isStored(backup) ? backup.files[0].manifest.label : backup.onPlatform.name;
  return label === undefined || label === backup.id || suggestsSecret(label)
    ? undefined
    : shownText(label);
}

export function parseTime(field: string, text: string, { zone, now }: ToolContext): PastTime {
  const parsed = parsePastTime(text, zone, now);
  if ('time' in parsed) return parsed;
  throw inputError(`${field}: ${parsed.problem.message}`, parsed.problem.next);
}

/**
 * Finds a backup by `newest`, an ID, a label or a time.
 *
 * @param isCandidate whether a time may select this backup
 * @returns `shown`: the backup and how it was chosen, for the result
 */
export function findBackup(
  text: string,
  list: BackupList,
  { config, definition, judged, dependsOnPlatform }: ClusterEntry,
  context: ToolContext,
  isCandidate: (backup: Backup) => boolean,
): { backup: Backup; shown: object } {
  const { backups, unknown } = list;
  const { now, zone } = context;
  const chosen = (backup: Backup, how: object = {}) => ({
    backup,
    shown: { ...shownBackupRef(backup, context), label: labelOf(backup), ...how },
  });
  // The backup may be in what could not be read.
  const notFound = (message: string) => {
    const unread = unknown.find(
      ({ what }) => what === (dependsOnPlatform ? 'platform' : 'backupFolder'),
    );
    if (unread !== undefined) return fromErrorInfo(unread.error);
    return inputError(message, `${tools.backups} lists the IDs and times.`);
  };

  if (text === 'newest') {
    const newest = newestRestorable(backups, judged, now);
    if (newest !== undefined) return chosen(newest);
    throw notFound(`"${config.name}" has no restorable backup.`);
  }
  const named =
    backups.find((one) => (isStored(one) ? one.ids.includes(text) : one.id === text)) ??
    backups.find((one) => labelOf(one) === text);
  if (named !== undefined) {
    const namesakes = backups.filter((one) => one !== named && labelOf(one) === text).length;
    return chosen(named, { olderBackupsWithThisLabel: namesakes || undefined });
  }

  const parsed = parsePastTime(text, zone, now);
  if ('problem' in parsed) {
    const { message, next } = parsed.problem;
    throw notFound(`No backup has the ID or label "${text}". ${message} ${next}`);
  }
  const request = { cluster: config.name, policy: config.policy, definition, zone };
  const at = chooseBackupAtTime(backups.filter(isCandidate), { ...request, time: parsed.time });
  if ('problem' in at) throw notFound(at.problem.message);
  return chosen(at.used, {
    askedFor: shownTime(parsed.time, context),
    timeWarning: parsed.warning,
    skipped: firstOf(at.skipped, 10, ({ id, reason }) => ({ id, reason })),
  });
}
