import { filesInFolder, type StoredBackup } from '../../backups/backup';
import { withPreviousIds } from '../../backups/reencrypted';
import { toErrorInfo } from '../../errors';
import type { BackupFile, Manifest } from '../../model/model';
import type { RunContext, BackupFolder } from '../../ports';
import { writeIfPossible } from '../optionalWrite';

/** The record of one copy in a backup's manifest. */
export type CopyRecord = NonNullable<Manifest['copies']>[number];

type RecordContext = Pick<RunContext, 'clock' | 'log'>;

/**
 * Records the state of a copy in the backup folder. The copy stays valid if that fails.
 *
 * @param update returns the members that replace those of `before`
 */
export async function recordCopy(
  backupFolder: Pick<BackupFolder, 'update'>,
  id: string,
  to: string,
  update: (now: string, before: CopyRecord | undefined) => Partial<CopyRecord>,
  context: RecordContext,
): Promise<void> {
  const now = context.clock.now().toISOString();
  const saving = backupFolder.update(id, (manifest) => {
    const copies = manifest.copies ?? [];
    const before = copies.find(({ at }) => at === to);
    const after = { at: to, made: before?.made ?? now, ...update(now, before) };
    return {
      ...manifest,
      copies:
        before === undefined
          ? [...copies, after]
          : copies.map((one) => (one === before ? after : one)),
    };
  });
  await saveIfPossible(
    saving,
    `The copy at ${to} could not be recorded in the backup folder.`,
    context,
  );
}

/** Records that a backup has no copy at a location any more. */
export async function forgetCopies(
  backupFolder: Pick<BackupFolder, 'update'>,
  backup: StoredBackup,
  to: string,
  context: RecordContext,
): Promise<void> {
  for (const { manifest } of filesInFolder(backup))
    await forgetCopy(backupFolder, manifest.id, to, context);
}

async function forgetCopy(
  backupFolder: Pick<BackupFolder, 'update'>,
  id: string,
  to: string,
  context: RecordContext,
): Promise<void> {
  const forgetting = backupFolder.update(id, ({ copies = [], ...manifest }) => {
    const others = copies.filter((copy) => copy.at !== to);
    return others.length === 0 ? manifest : { ...manifest, copies: others };
  });
  await saveIfPossible(
    forgetting,
    `The deletion of the copy at ${to} could not be recorded in the backup folder.`,
    context,
  );
}

/** Records the IDs of a backup's copies that are about to be replaced, so that they still name the backup. */
export async function recordPreviousIds(
  backupFolder: Pick<BackupFolder, 'update'>,
  { manifest }: BackupFile,
  previousIds: readonly string[],
  context: RecordContext,
): Promise<void> {
  if (withPreviousIds(manifest, previousIds) === manifest) return;
  await saveIfPossible(
    backupFolder.update(manifest.id, (current) => withPreviousIds(current, previousIds)),
    `The previous IDs of ${manifest.file} could not be recorded in the backup folder.`,
    context,
  );
}

async function saveIfPossible(
  change: Promise<BackupFile>,
  consequence: string,
  { log }: RecordContext,
) {
  try {
    await writeIfPossible(change, consequence, log);
  } catch (error) {
    if (toErrorInfo(error).code !== 'core.unknownBackup') throw error;
  }
}
