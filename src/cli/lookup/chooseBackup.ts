import { locationsOf } from '../../core/copies/copyAddress';
import { judgedCluster } from '../../runtime/cluster/verdictSources';
import { type Backup, isStored, newerFirst } from '../../core/backups/backup';
import { platformBackupsOf } from '../../core/backups/platformBackups';
import type { BackupList } from '../../core/backups/backupList';
import { isProtection, hasIntactFile } from '../../core/backups/restorable';
import { otherClusterText } from '../../core/backups/otherCluster';
import { rivalsText, severalLinesText } from '../../core/backups/rivals';
import { verdictOf } from '../../core/verdict/verdict';
import { secondsBefore } from '../../core/backups/order';
import type { ClusterConfig } from '../../core/config/parse';
import { coreErrors, fromErrorInfo } from '../../core/errors';
import {
  type BackupAtTime,
  chooseBackupAtTime,
  createdText,
  skippedText,
  type SkipReason,
  skipReasonOf,
} from '../../core/history/backupAtTime';
import type { TimeProblem } from '../../core/time/zonedTime';
import {
  fallsBackToPlatform,
  isHostedByDefault,
  isHostedMode,
  restoresOnPlatform,
} from '../../core/backups/hostedPolicy';
import type { SystemDefinition } from '../../core/ports';
import { defined } from '../../core/util/defined';
import { listText } from '../../text/figures';
import { awaitsRestore } from '../awaitsRestore';
import { askMissingBucketKeys } from '../bucketKeys';
import type { Cli } from '../cli';
import { cliErrors } from '../cliErrors';
import { requireCluster } from '../configuration';
import { failureOf, listStoredBackups, unknownTexts } from './allBackups';
import type { ClusterBackups } from './lookupTypes';
import { listedBackup, warnIfOnlyCopies } from './folderBackups';
import { listAllHostedBackups, resolveHostedCluster } from './hostedBackups';
import { actionCommand } from '../terminal/programCall';

/** The commands that also take a backup on a platform. The others use the backup folder of such a cluster. */
const PLATFORM_COMMANDS = ['show', 'restore', 'rehearse', 'delete'];

/** A cluster in the position of a backup. */
export interface NamedCluster {
  cluster: string;
  /** The text of `--at`. */
  at?: string;
}

/** An entry of `usedBackups` in the `--json` output. Fields may be added, never changed. */
export interface UsedBackupDocument {
  cluster: string;
  /** The time of `--at`, or else the current time, in ISO 8601. */
  at: string;
  timeZone: string;
  id: string;
  created: string;
  olderBySeconds: number;
  skipped: { id: string; created: string; reason: SkipReason }[];
}

/** What a command needs a backup for. */
interface BackupUse {
  /** See `taskOf`. */
  task: string;
  isOnPlatform?: boolean;
  group?: string | undefined;
  /** Returns the paths that the command reads. */
  pathsOf?: (definition: SystemDefinition | undefined) => string[];
}

interface Request {
  config: ClusterConfig;
  definition: SystemDefinition | undefined;
  time: number;
}

type Choice = BackupAtTime | TimeProblem;

/**
 * Chooses the backup that a cluster's name stands for, and prints which it is.
 *
 * @throws `cli.usage`, `core.unknownCluster`, `core.unknownBackup`, or the error of an unreadable backup folder or
 * platform
 */
export async function chooseBackup(
  cli: Cli,
  { cluster, at }: NamedCluster,
  { task, isOnPlatform = false, group, pathsOf = () => [] }: BackupUse,
): Promise<UsedBackupDocument> {
  const config = requireCluster(await cli.configuration(), cluster);
  const definition = await cli.services.system(config.system);
  if (cli.interactive && (await awaitsRestore(cli, config)))
    await askMissingBucketKeys(cli, locationsOf(config));
  const { policy } = config;
  const zone = policy?.timeZone ?? 'UTC';
  const time =
    at === undefined
      ? cli.services.clock.now().getTime()
      : (await import('../options/timeOptions')).parseAt(cli, at, zone);
  const request = { config, definition, time };
  const wanted = { cluster, time, zone, policy, definition, paths: pathsOf(definition) };
  const choose = (list: BackupList): Choice =>
    at !== undefined
      ? chooseBackupAtTime(list.backups, wanted)
      : task === 'verify'
        ? chooseNewest(list, request)
        : chooseRestorable(list, request);
  const usesPlatform =
    isOnPlatform ||
    task === 'download' ||
    (PLATFORM_COMMANDS.includes(task) && restoresOnPlatform(definition, policy?.mode));
  const stored = usesPlatform
    ? undefined
    : await listStored(cli, request, at === undefined ? undefined : choose);
  const list = stored ?? (await listPlatform(cli, defined({ group }), cluster, at !== undefined));
  const mayFallBack =
    stored && ['show', 'restore'].includes(task) && fallsBackToPlatform(definition, stored);
  const [fallback] = mayFallBack ? await listAllHostedBackups(cli, cluster) : [];
  const choice = choose(fallback ? { ...list, backups: platformBackupsOf(fallback) } : list);
  if ('problem' in choice && stored?.backups.length === 0 && isHostedByDefault(definition)) {
    throw coreErrors.unknownBackup({
      message: `"${cluster}" has no export, and this command can't read backups on the platform.`,
      next: `Make an export: run "${actionCommand({ type: 'backUp', mode: 'export' }, cluster)}".`,
    });
  }
  if ('problem' in choice) throw coreErrors.unknownBackup(choice.problem);
  const { used, olderBySeconds, skipped, message, warning } = choice;
  if (stored !== undefined && used.copyOnly !== undefined) assertNoRivals(cluster, stored);
  if (stored !== undefined && task === 'restore') assertConfirmed(cluster, stored, used);
  if (warning !== undefined) cli.out.alert(warning);
  cli.out.announce(message);
  if (!isStored(used)) cli.chosenBackups.set(used.id, { cluster, hosted: used.onPlatform });
  else if (stored !== undefined) {
    cli.chosenBackups.set(used.id, listedBackup(stored, used));
    await warnIfOnlyCopies(cli, listedBackup(stored, used));
  }
  const iso = (value: number) => new Date(value).toISOString();
  return {
    cluster,
    at: iso(time),
    timeZone: zone,
    id: used.id,
    created: iso(used.created),
    olderBySeconds,
    skipped: skipped.map((one) => ({ ...one, created: iso(one.created) })),
  };
}

/** @throws `core.unknownBackup` if the cluster's name stands for the backups of several backup folders */
function assertNoRivals(cluster: string, { backups }: BackupList): void {
  const files = backups.filter(isStored).flatMap((one) => one.files);
  const message = severalLinesText(cluster, files) ?? rivalsText(cluster, files);
  if (message === undefined) return;
  const next = "Use the ID of the right backup instead of the cluster's name.";
  throw coreErrors.unknownBackup({ message, next });
}

/** @throws `core.unknownBackup` if the backup may be of the empty replacement of a lost cluster */
function assertConfirmed(cluster: string, { observed }: BackupList, used: Backup): void {
  const other = observed?.otherCluster;
  if (other === undefined || used.copyOnly !== undefined) return;
  throw coreErrors.unknownBackup({
    message: `${otherClusterText(cluster, other)} Backup ${used.id} is of the new cluster, which is not confirmed.`,
    next: `Use the ID of the right backup. For the other cluster, run "${actionCommand({ type: 'restore', id: other.id })}".`,
  });
}

/** Chooses the backup that the cluster's verdict rests on. */
function chooseRestorable(list: BackupList, request: Request): Choice {
  const { config, time } = request;
  // An export can't be restored, but it is what the commands that read files can open.
  const backups = list.backups.map(({ isExport: _, ...backup }): Backup => backup);
  const judged = judgedCluster(config, request.definition);
  const verdict = verdictOf({ ...list, backups }, judged, new Date(time));
  const { backup: used, reasons } = verdict;
  if (used === undefined) {
    const texts = reasons.map(({ text }) => text).join(' ');
    const message = `No backup of "${config.name}" is known to be restorable. ${texts}`;
    return { problem: { message, next: reasons[0]?.next ?? '' } };
  }
  const skipped = backups
    .filter((one) => isProtection(one) && one.copyOnly !== 'deleted')
    .filter(({ created }) => created > used.created && created <= time)
    .map((one) => {
      const reason =
        skipReasonOf(one, config) ?? (hasIntactFile(one) ? 'incomplete' : 'unverified');
      return { id: one.id, created: one.created, reason };
    });
  const choice = describeChoice(used, 'newest restorable backup', request);
  return { ...choice, skipped, warning: skippedText(skipped) };
}

/** Chooses the newest backup, whatever its state. A safety backup says nothing about the one that a restore would use. */
function chooseNewest({ backups }: BackupList, request: Request): Choice {
  const present = backups.filter(({ copyOnly }) => copyOnly !== 'deleted');
  const used = present.find(({ safety }) => !safety) ?? present[0] ?? backups[0];
  if (used !== undefined) return describeChoice(used, 'newest backup', request);
  const { name } = request.config;
  const next = `Make a backup: run "${actionCommand('backUp', name)}".`;
  return { problem: { message: `The backup folder has no backup of "${name}".`, next } };
}

function describeChoice(used: Backup, what: string, { config, time }: Request): BackupAtTime {
  const message = `Using backup ${used.id} from ${createdText(used)}, the ${what} of "${config.name}".`;
  const olderBySeconds = secondsBefore(used, time);
  return { used, olderBySeconds, skipped: [], message, warning: undefined };
}

/** @param chooseAtTime set for `--at`, where any copy may be closer to the time than the backup folder's backups */
async function listStored(
  cli: Cli,
  { config, definition }: Request,
  chooseAtTime: ((list: BackupList) => Choice) | undefined,
): Promise<ClusterBackups> {
  let list = await listStoredBackups(cli, config, {
    locations: chooseAtTime === undefined ? 'ifNeeded' : 'never',
  });
  const choice = locationsOf(config).length === 0 ? undefined : chooseAtTime?.(list);
  if (choice !== undefined && ('problem' in choice || choice.olderBySeconds > 0)) {
    const isPatient = 'problem' in choice || choice.skipped.length > 0;
    list = await listStoredBackups(cli, config, { locations: 'always', isPatient });
  }
  const failure = failureOf(list);
  if (failure !== undefined) throw fromErrorInfo(failure);
  const unknown = list.unknown.filter(({ what }) => what !== 'backupFolder');
  for (const text of unknownTexts(unknown)) cli.out.alert(text);
  const isOnPlatform = definition && isHostedMode({ definition }, config.policy?.mode);
  if (isOnPlatform && definition.capabilities.hosted?.download !== undefined) {
    cli.out.alert(
      `Not searched: the backups on the platform. To use them, add --platform to "list", "show" or "restore".`,
    );
  }
  return list;
}

/** @param needsOneGroup refuses backups of several groups, because the closest of any would be a matter of chance */
async function listPlatform(
  cli: Cli,
  options: { group?: string },
  name: string,
  needsOneGroup: boolean,
): Promise<BackupList> {
  const { cluster } = await resolveHostedCluster(cli, name, options);
  const listing = await (await cli.operations()).listHosted({ cluster }, cli.context);
  const backups = listing.backups.filter(({ group }) => (options.group ?? group) === group);
  const groups = new Set(backups.flatMap(({ group }) => group ?? []));
  if (needsOneGroup && groups.size > 1) {
    throw cliErrors.usage({
      message: `The backups of "${name}" are in several groups: ${listText([...groups])}.`,
      next: `Name the group: add --group NAME.`,
    });
  }
  for (const warning of listing.warnings) cli.out.alert(warning);
  const sorted = platformBackupsOf({ ...listing, backups }).sort(newerFirst);
  return { backups: sorted, vanished: [], unknown: [] };
}
