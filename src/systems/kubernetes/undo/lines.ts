import type { PlanLine } from '../../../core/model/plan';
import { applicableLines, blocker, warning } from '../../../core/model/planLines';
import type { UndoRequest } from '../../../core/ports';
import type { PlanCode } from '../../../core/model/planCodes';
import { counted, truncatedListText } from '../../../text/figures';
import { ownAccessLines } from '../cluster/ownAccess';
import { parsePath } from '../objects/paths';
import { isSameCluster } from '../api/sameCluster';
import { CLAIMS } from '../objects/known';
import type { Deletion, PlannedDeletions } from './planDeletions';
import { headerOf } from './stored';
import type { DeletedData } from './deletedData';

/** @param unsaved the paths that are overwritten or deleted, and that the safety backup will lack */
export function undoLines(
  { from, to, now, choices }: UndoRequest,
  { deletions, unread }: PlannedDeletions,
  unsaved: readonly string[],
  { volumes, running, users }: DeletedData,
): PlanLine[] {
  const toConfirm = (code: PlanCode, title: string, detail: string) => {
    const more = { acceptable: true, destructive: true };
    return choices.accept?.includes(code)
      ? warning(code, title, detail, more)
      : blocker(code, title, `${detail} To go on, accept ${code}.`, more);
  };
  const other = [from, to]
    .map((side) => headerOf(side).cluster)
    .find((cluster) => isSameCluster(cluster, headerOf(now).cluster) !== true);
  const guarded = deletions.filter(({ needsConfirmation }) => needsConfirmation);
  const data = [...new Set(deletions.flatMap(({ cascade }) => cascade.data))].filter(
    (path) => !volumes.includes(parsePath(path)?.name ?? ''),
  );
  const finalized = [...new Set(deletions.flatMap(({ cascade }) => cascade.finalized))].sort();
  return applicableLines(
    other &&
      (deletions.length > 0 ? toConfirm : warning)(
        'kubernetes.otherCluster',
        `A backup is not known to be from this cluster: it was made at ${other.server}`,
        `Each difference between two clusters counts as a change. This undo deletes ${counted(deletions.length, 'object')}, while a restore deletes nothing.`,
      ),
    guarded.length > 0 &&
      toConfirm(
        'kubernetes.deleteContents',
        `Deleted with everything that belongs to them: ${truncatedListText(guarded.map(({ id }) => id))}`,
        contentsText(guarded),
      ),
    finalized.length > 0 &&
      toConfirm(
        'kubernetes.controllerDeletes',
        'A controller may delete more than this plan shows',
        `It cleans up after ${truncatedListText(finalized)}, which can delete applications, databases or cloud resources. No safety backup has those. To keep them, leave these objects out.`,
      ),
    ...ownAccessLines(
      'deletes',
      deletions.filter(({ isOwnAccess }) => isOwnAccess),
    ),
    users.length > 0 &&
      warning(
        'kubernetes.stops',
        'The workloads of the deleted claims are stopped first',
        'So a safety backup has their last writes. Those that are kept start again afterwards.',
        { stops: users.map(({ name }) => name) },
      ),
    running.size > 0 &&
      toConfirm(
        'kubernetes.lastWrites',
        `A safety backup would lack the last writes to ${truncatedListText([...running.keys()])}`,
        [...new Set(running.values())].join(' '),
      ),
    data.length > 0 &&
      toConfirm(
        'kubernetes.deleteData',
        `The data of ${counted(data.length, 'volume')} will be deleted, and no safety backup contains it`,
        `The reclaim policy is not Retain, or could not be read. To keep the data, first set Retain for ${truncatedListText(data)}. With "incremental", the files of claims are backed up first.`,
      ),
    unread.length > 0 &&
      warning(
        'kubernetes.contentsUnknown',
        `These could not be listed, so more may be deleted than the plan shows: ${truncatedListText(unread)}`,
        'The cluster deletes an object together with its owner or its namespace.',
      ),
    unsaved.length > 0 &&
      warning(
        'kubernetes.notInSafetyBackup',
        `A safety backup will lack ${counted(unsaved.length, 'Secret')} that this undo overwrites or deletes`,
        `Turn encryption on to include Secrets. Not backed up: ${truncatedListText(unsaved, 20)}.`,
        { destructive: true },
      ),
  );
}

function contentsText(deletions: readonly Deletion[]): string {
  const contents = new Set(deletions.flatMap(({ cascade }) => cascade.objects));
  const paths = [...deletions.map(({ id }) => id), ...contents];
  const objects =
    contents.size > 0
      ? `They contain or own ${counted(contents.size, 'object')}, which the plan lists.`
      : 'No other object was found in them.';
  if (!paths.some((path) => parsePath(path)?.resource === CLAIMS)) return objects;
  return deletions.some(({ cascade }) => cascade.data.length > 0)
    ? `${objects} The files of a claim are deleted too, unless its volume has the policy Retain.`
    : `${objects} The files of the claims stay on their volumes, which are released.`;
}
