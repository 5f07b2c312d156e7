// The backup folder is set by `backupFolder` or by `vault`, the only name that earlier versions accept.
import * as z from 'zod';
import { folderProblem } from './folderProblem';

const folder = z
  .string()
  .min(1)
  .superRefine((text, context) => {
    const message = folderProblem(text);
    if (message !== undefined) context.addIssue({ code: 'custom', message });
  });

export const backupFolderFields = {
  backupFolder: folder
    .describe(
      'Folder for the backups, on this machine or a mounted share. It can be relative to this file, and "~" is the home folder. ' +
        'Default: your user data folder.',
    )
    .optional(),
  vault: folder
    .meta({
      description:
        'Another name for "backupFolder". Keep it while an earlier version of Cluster Backup reads this file.',
      doNotSuggest: true,
    })
    .optional(),
};

export const BACKUP_FOLDER_FIELDS = Object.keys(backupFolderFields);

/** A cluster's entry, or the top of a file. */
export interface BackupFolderSettings {
  backupFolder?: string | undefined;
  vault?: string | undefined;
}

/** Returns the backup folder as it is written, under either name. */
export function writtenBackupFolder(settings: BackupFolderSettings): string | undefined {
  return settings.backupFolder ?? settings.vault;
}

export function refuseTwoBackupFolders(
  { backupFolder, vault }: BackupFolderSettings,
  context: z.RefinementCtx,
): void {
  if (backupFolder === undefined || vault === undefined || backupFolder === vault) return;
  context.addIssue({
    code: 'custom',
    path: ['vault'],
    message:
      'This is another name for "backupFolder", which names a different folder. Keep only the one that has your backups.',
  });
}

/** Returns the name to write into a file. An earlier version may share a file that does not have the new name yet. */
export function backupFolderFieldFor(text: string): keyof BackupFolderSettings {
  return text.includes('"backupFolder"') ? 'backupFolder' : 'vault';
}
