import { withPauses } from '../contents/withPauses';
import type { BackupFile } from '../model/model';
import { importsLast, newerFirst, States, type StoredBackup, toBackup } from './backup';

const FILES_PER_TURN = 250;

/** Like `backupsOf`, but lets the event loop run, because an editor may list thousands of files. Needs Node.js. */
export async function backupsWithPauses(files: readonly BackupFile[]): Promise<StoredBackup[]> {
  const states = new States();
  for await (const file of withPauses(importsLast(files), FILES_PER_TURN)) states.add(file);
  const backups: StoredBackup[] = [];
  for await (const state of withPauses(states.all(), FILES_PER_TURN)) backups.push(toBackup(state));
  return backups.sort(newerFirst);
}
