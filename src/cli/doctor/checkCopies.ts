import { toErrorInfo } from '../../core/errors';
import type { ClusterConfig } from '../../core/config/parse';
import { locationText } from '../../core/copies/copyAddress';
import { lockFrom } from '../../core/model/copyLock';
import { noCopiesReason } from '../../core/backups/hostedPolicy';
import { filesInFolder, isStored, isUsableFile } from '../../core/backups/backup';
import { ageText, counted } from '../../text/figures';
import type { Check } from './check';
import type { Cli } from '../cli';
import type { JudgedBackups } from '../lookup/clusterVerdict';
import type { BackupReader } from '../../core/ports';
import { actionCommand } from '../terminal/programCall';
import { sameDiskNote } from '../../core/verdict/notes';
import { isOnSameDisk } from '../../runtime/storage/sameDisk';

/** Checks that each location has the verdict's backup, using the same access as for copying. */
export async function checkCopies(
  cli: Cli,
  { name, policy, system, backupFolder }: ClusterConfig,
  { list, verdict }: JudgedBackups,
): Promise<Check[]> {
  const locations = policy?.copies ?? [];
  const check = { of: name, what: 'copies' as const };
  const { context, services } = cli;
  if (locations.length === 0) return [];
  const stored = list.backups.filter(isStored);
  const backups = stored.flatMap(filesInFolder);
  // Exports are copied too, but no verdict rests on them.
  const wanted =
    verdict.backup && isStored(verdict.backup)
      ? verdict.backup
      : stored.find((one) => filesInFolder(one).some(isUsableFile));
  const newest = wanted && filesInFolder(wanted).find(isUsableFile);
  const definition = await services.system(system);
  const notCopiedReason = definition && noCopiesReason(definition, policy?.mode);
  if (newest === undefined && notCopiedReason !== undefined) {
    return [{ ...check, state: 'warning', message: 'There are no copies.', next: notCopiedReason }];
  }
  return Promise.all(
    locations.map(async ({ to, lock }): Promise<Check> => {
      const location = locationText(to);
      try {
        const { copyStatusAt } = await import('../../runtime/storage/copyLocation');
        const copyStatus = await copyStatusAt(to, name, newest, context.signal);
        if (newest === undefined) {
          if (wanted?.files.some((file) => file.location === to && isUsableFile(file))) {
            const message = `${location} has the backup ${wanted.id}, made ${ageText(wanted.created, services.clock.now())}, which is not available in the backup folder.`;
            return { ...check, state: 'ok', message };
          }
          return {
            ...check,
            state: 'warning',
            message: `${location} responds, but has no ${wanted ? `copy of backup ${wanted.id}` : 'complete backup'}, and there is nothing to copy.`,
            next: `Run "${actionCommand('backUp', name)}".`,
          };
        }
        if (copyStatus === 'hidden') {
          const message = `Someone has deleted or overwritten the newest backup at ${location}. The bucket has kept a hidden version.`;
          const next = `Find out who has the keys of the bucket. Then run "${actionCommand('copy', name)}" with a key that may write.`;
          return { ...check, state: 'warning', message, next };
        }
        if (copyStatus === 'missing') {
          const message = `${location} responds, but does not have the newest backup.`;
          const next = `Run "${actionCommand('copy', name)}", or start the agent.`;
          return { ...check, state: 'warning', message, next };
        }
        const record = newest.manifest.copies?.find(({ at }) => at === to);
        // A run that can read other copies records this one as unreadable.
        const isReadDenied =
          copyStatus !== 'present' && copyStatus.code === 'copies.denied' && !record?.unreadable;
        if (copyStatus !== 'present' && !isReadDenied) {
          const message = `${location} has the newest backup, but its copy can't be read: ${copyStatus.message}`;
          return { ...check, state: 'warning', message, next: copyStatus.next };
        }
        const unreadable = backups.filter(({ manifest: { copies = [] } }) =>
          copies.some((copy) => copy.at === to && copy.unreadable !== undefined),
        ).length;
        const now = services.clock.now();
        const isActive = (until?: string) => until !== undefined && new Date(until) > now;
        const { locked, made = now } = record ?? {};
        if (locked === undefined && isActive(lockFrom(lock, new Date(made))?.until)) {
          const message = `${location} has the newest backup, but its copy has no confirmed lock.`;
          const next = `To lock it, or to see why that fails, run "${actionCommand('copy', name)}".`;
          return { ...check, state: 'warning', message, next };
        }
        const message = [
          `${location} has the newest backup.`,
          ...((await isOnSameDisk(to, backupFolder)) ? [sameDiskNote([to]).text] : []),
          ...(locked && isActive(locked.until)
            ? [`It is locked until ${locked.until} (${locked.mode}).`]
            : []),
          ...(isReadDenied
            ? [
                "This key can't verify, restore or delete copies: that needs a key that may read them.",
              ]
            : []),
        ].join(' ');
        if (unreadable === 0) return { ...check, state: 'ok', message };
        return {
          ...check,
          state: 'warning',
          message: `${message} ${counted(unreadable, 'other copy', 'other copies')} there can't be read.`,
          next: `To see why, run "${actionCommand('copy', name)}".`,
        };
      } catch (error) {
        const { message, next } = toErrorInfo(error);
        return {
          ...check,
          state: 'bad',
          message: `The copies at ${location} are not known: ${message}`,
          next,
        };
      }
    }),
  );
}

/** Reads the copies at a location without the backup folder. */
export async function withLocationReader<T>(
  cli: Cli,
  to: string,
  read: (copies: BackupReader) => Promise<T>,
): Promise<T> {
  const storage = await import('../../runtime/storage/copyLocation');
  return storage.withLocationReader(to, cli.context.log, read);
}
