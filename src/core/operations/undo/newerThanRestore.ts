// Going back from a restore is an undo until now, which has no later backup that would show conflicts.
import { truncatedListText } from '../../../text/figures';
import { throwIfCancelled } from '../../errors';
import type { UndoChange } from '../../model/changeTypes';
import type { Manifest } from '../../model/model';
import type { PlanLine } from '../../model/plan';
import { warning } from '../../model/planLines';
import { isActiveChange } from '../../model/restoreChoices';
import type { ClusterDependencies, Contents, RunContext } from '../../ports';
import { readRevert } from '../restore/revertRecord';
import { areSame, type Comparison } from './threeVersions';

const CODE = 'core.undoNewer';

interface GoingBack {
  /** Of the backup that the undo goes back to. Only the safety backup of a restore has `revert`. */
  manifest: Manifest | undefined;
  changes: readonly UndoChange[];
  comparison: Comparison;
  openBackup: (id: string) => Promise<Contents>;
}

/** Warns of the objects that no longer have the values that the restore gave them. */
export async function newerThanRestoreLine(
  { manifest, changes, comparison: { undoer, now }, openBackup }: GoingBack,
  { encryptor, decryption }: ClusterDependencies,
  { signal }: RunContext,
): Promise<PlanLine | undefined> {
  const paths = changes.filter(isActiveChange).map(({ path }) => path);
  if (manifest?.revert === undefined || undoer.restoresExactly !== true || paths.length === 0)
    return undefined;
  const record = await readRevert(manifest, encryptor, decryption);
  const restored =
    record?.restored === undefined
      ? undefined
      : await openBackup(record.restored).catch(() => throwIfCancelled(signal));
  if (restored === undefined) {
    return warning(
      CODE,
      'Values that were written after the restore are lost too',
      "It is not known whether there are any, because the restored backup can't be read here. Check the objects first.",
    );
  }
  const written = new Set(record?.paths ?? paths);
  const newer: string[] = [];
  for (const path of paths) {
    if (written.has(path) && !(await areSame(undoer, now.find(path), restored.find(path))))
      newer.push(path);
  }
  if (newer.length === 0) return undefined;
  return warning(
    CODE,
    'Going back also discards changes that are newer than the restore',
    `Changed after the restore: ${truncatedListText(newer)}. If you still need these values, copy them first.`,
    { prominent: true },
  );
}
