import type { PlanLine } from '../../core/model/plan';
import { applicableLines } from '../../core/model/planLines';
import { readLiveContents } from '../../core/operations/liveContents';
import type { StoredSource } from '../../core/operations/storedSource';
import { newerThanRestoreLine } from '../../core/operations/undo/newerThanRestore';
import type { ClusterDependencies, RunContext } from '../../core/ports';
import type { OperationsOptions } from '../messages/workerMessages';
import { openBackupContents, type OpenContents, withTempFiles } from './openContents';

/**
 * If `source` is the safety backup of a restore, warns of what was written after that restore.
 *
 * @param paths the objects that restoring `source` writes or deletes
 */
export async function goingBackLines(
  source: StoredSource,
  paths: readonly string[],
  deps: ClusterDependencies,
  folders: Pick<OperationsOptions, 'state'>,
  context: RunContext,
): Promise<PlanLine[]> {
  const toClose: OpenContents[] = [];
  const readCluster = async () => {
    const opened = await withTempFiles(folders, async (openTempFile) => ({
      contents: await readLiveContents(deps, openTempFile, context),
    }));
    toClose.push(opened);
    return opened.contents;
  };
  const openBackup = async (id: string) => {
    const backup = { kind: 'backup', backupFolder: deps.backupFolder.location, id } as const;
    const opened = await openBackupContents(backup, deps.decryption, folders, context);
    toClose.push(opened);
    return opened.contents;
  };
  try {
    const goingBack = { manifest: source.backup?.manifest, paths, readCluster, openBackup };
    return applicableLines(await newerThanRestoreLine(goingBack, deps, context));
  } finally {
    for (const { close } of toClose) close();
  }
}
