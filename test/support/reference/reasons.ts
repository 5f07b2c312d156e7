/** The keys of these tables are the program's types, so a new code does not compile until it has a row. */
import type { ProtectionCode } from '../../../src/core/protection/reasons';
import { type ClusterNote, FAILED_WORK_LABELS } from '../../../src/core/verdict/notes';
import type { VerdictReason } from '../../../src/core/verdict/verdict';
import { codeTable } from './markdown';

const VERDICT_REASONS: Record<Exclude<VerdictReason['code'], ProtectionCode>, string> = {
  noBackup: 'There is no backup, apart from safety backups, single objects and Marathon exports',
  unreadable: "The backup folder, a manifest, the platform or a location can't be read",
  vanished: 'Something else has deleted backups from the backup folder',
  missing: "A backup's file is gone",
  damaged: "The newest backup is damaged, or its platform reports that it can't be restored",
  unverified: 'The only backups were never verified, or the platform has not finished them',
  onlyCopy: 'The only intact file of the backup is a copy',
  clusterReplaced:
    'The address leads to another cluster than that of the backup, or to a rebuilt one',
  otherCluster: 'A location has the copies of another cluster with this name',
  rehearsalFailed: 'The [rehearsal](../rehearsals.md) of the backup has failed',
  unfinishedRestore:
    'A restore of data is running, or [did not finish](../restore.md#if-a-restore-stops-halfway)',
  halfRestored: 'The newest backup contains half-restored data',
  undated: 'The time of the backup is not known, or is in the future',
  overdue: 'A scheduled backup is [overdue](retention.md#when-backups-are-made)',
  platformOverdue: "The platform's own schedule has no backup from the last 1.5 intervals",
  testFailed: 'The agent has tested itself, and found a problem',
  notRunning: 'Nothing runs the schedules. A new schedule gets 15 minutes',
  settingsOff: 'Settings for backups or copies are still off after a recovery',
  notOpened: 'The passphrase or private key on this machine does not open the backup, or is lost',
  keysChanged: 'A Vault was rekeyed after the backup',
  dataUnread: 'The data of incremental backups was not verified in time, or since files were lost',
  copyDamaged: 'A copy is damaged, and was not made again',
  plainCopies: 'The cluster is encrypted, but a location still has unencrypted copies',
  plainOnPlatform: 'The cluster is encrypted, but its platform still has an unencrypted file',
  notCopied:
    'A location has waited more than 6 hours for a copy, or gets none until encryption is decided',
  undelivered: 'A notification could not be delivered, and is waiting',
};

const PROTECTION_REASONS: Record<ProtectionCode, string> = {
  emptied: 'A volume, folder, claim or database has [lost its contents](#lost-contents)',
  unmounted: 'The disk of a folder or volume is missing',
  incomplete: 'The newest backup could not read something',
  partial: 'All backups lack `parts` that the policy does not leave out',
  gap: 'The backup lacks objects that you have not excluded',
  stopped: 'A Kubernetes workload was stopped for the backup, and does not run again',
  foldersUndecided: 'You have not decided whether a mounted folder is backed up',
  foldersPending: 'You have included a folder since the backup',
  selectionWider: 'The configuration includes more than it did at the time of the backup',
  newPlace: 'A volume, claim, project or namespace is new, and there is no schedule',
  empty: 'The backup of a Docker engine is empty. `host` may name the wrong engine',
  liveDatabase: "A database's files were read while they could change, and `databases` is off",
  databaseNotDumped: '`databases` is on, but the backup has neither safe files nor a dump',
  dumpOnly: 'A database has only a dump, and no rehearsal has loaded a dump of it',
  databaseCrashed: 'A database server has failed, and does not run',
  dumpInexact: 'A `FLOAT` of MySQL or MariaDB has more than the six digits that a dump keeps',
  rewritten: 'A program rewrote its files while they were read',
  notReached: "A swarm's node was not reached, so its volumes were not read",
  writtenOutside: 'A container has [data outside of its volumes](#data-outside-of-volumes)',
  mountedOver: 'A pod mounts another volume, such as an `emptyDir`, inside a claim',
  staleMount: "A container was started before its folder's disk was mounted",
  noFiles: 'A claim is in use, but has no files. Its program may write elsewhere',
  folderSkipped: 'A mounted folder has no Linux path, or is in the backup folder',
  projectFilesMissing: 'The backup lacks a Compose file, or a file that the project needs',
  imageGone:
    'An image is in use, but its tag was built again or removed, and no registry is known to have it',
  imageNotSaved: 'An image is not in the backup, and no registry is known to have it',
  noSecretValue: "The backup lacks the value of a swarm's secret",
  notExported: 'An Upsun export lacks a service, a database, a mount or a variable',
  secretNotStored: 'An Upsun export is not encrypted, so it lacks a secret variable',
  changedWhileRead: 'Files or tables changed during an Upsun export',
  unusedExclusion: 'A pattern in `excludeVolumes` or `exclude` matches nothing',
};

export const REASON_CODES = Object.keys({
  ...VERDICT_REASONS,
  ...PROTECTION_REASONS,
}) as VerdictReason['code'][];

const NOTES: Record<ClusterNote['code'], string> = {
  largeData:
    'Backups in one file have over 1 GB of data: make them [incremental](../incremental.md)',
  nobodyTold: 'The cluster has a schedule, but nobody gets [notifications](../notifications.md)',
  sameDisk: 'A location is on the same disk as the backup folder',
};

export function reasonsPage(): string {
  const failedWork = [...FAILED_WORK_LABELS.keys()].map((work) => `\`${work}Failed\``);
  return `# Reasons of a verdict

[\`status\`](../status.md) prints each reason with its next step. JSON and webhooks have the codes below.
The verdict's \`state\` is \`restorable\`, \`atRisk\`, \`notRestorable\` or \`unknown\`. See also the [exit codes](commands.md#exit-codes).

## Backups and schedules

${codeTable('Code', VERDICT_REASONS)}

## Not protected

${codeTable('Code', PROTECTION_REASONS)}

\`backup\` exits with 4 if it reports such a reason. For \`liveDatabase\`, \`dumpOnly\`, \`rewritten\`, \`changedWhileRead\`, \`noSecretValue\` and \`imageNotSaved\`, it exits with 0.

An [acknowledgement](../status.md#say-that-it-is-intended) of a loss covers only that loss. For a fault, such as a crashed database, it lasts until the fault ends. For other reasons, it lasts until \`--report-again\`.

### Lost contents

A volume, folder, claim or database is reported if, since the previous backup:

- it has lost all files, or was created again with other contents;
- it had at least 10 files, and has lost over half of its files and of its bytes;
- it has lost over 90% of its bytes, unless it had under 10 kB;
- it was dropped, or has lost over half of its tables.

Emptied logs and caches are not reported. These are volumes and folders in \`/var/log\` or \`/var/cache\`, or whose name ends in the word \`log\`, \`logs\`, \`cache\` or \`caches\`. Names such as \`kafka-logs\` and \`audit-log\` are treated as data.

The loss of a swarm task's volume without a name is not reported, and no backup is kept for it.

Docker shows a missing disk, or that a volume was created again, from version 24. Disks inside a folder, and \`staleMount\`, are seen only if Cluster Backup runs on the engine's machine, outside of a container.

### Data outside of volumes

A folder in a container's own file system is reported if it has a database's file, over 20 new files or 1 MB, or if a volume of that container is empty.
Temporary files, caches, logs, \`/etc\` and installed programs are ignored. Start a Redis that is only a cache with \`--save ''\`.

## Warnings

Warnings change neither the verdict nor the exit code. \`status --json\` has these under \`notes\`:

${codeTable('Code', NOTES)}

Others are under \`problems\`, such as \`connection\`, \`health\`, \`lowSpace\` and \`backupFailed\`. Other scheduled work that has failed has these codes: ${failedWork.join(', ')}.
`;
}
