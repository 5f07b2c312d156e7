import { createHash } from 'node:crypto';
import { listAt, objectAt, textAt } from '../../shared/jsonValues';
import { isSame } from '../cluster/differences';
import { pathOf } from '../objects/paths';
import { note, type Step } from './step';
import { MARK, REPLACED } from '../objects/marks';

const WITH_REVISIONS = ['deployments.apps', 'statefulsets.apps', 'daemonsets.apps'];

/**
 * The mark of an unfinished object is usually an annotation, because operators copy labels into selectors. These
 * workloads get a label instead: they copy their annotations to their revisions, where the mark would stay.
 */
export function markField({ ref }: Step): 'labels' | 'annotations' {
  return WITH_REVISIONS.includes(ref.resource) ? 'labels' : 'annotations';
}

/** Names the object and its version in the backup, so that the mark of a copy, another backup or other patches does not count. */
export function markOf(
  { ref, object: { metadata }, patched = [] }: Step,
  isReplaced = false,
): string {
  const parts = [pathOf(ref), textAt(metadata, 'uid'), textAt(metadata, 'resourceVersion')];
  const hash = createHash('sha256')
    .update([...parts, ...patched].join(' '))
    .digest('hex')
    .slice(0, 16);
  return isReplaced ? hash + REPLACED : hash;
}

const liveMark = (step: Step) => textAt(step.live, 'metadata', markField(step), MARK);

export function isUnfinished(step: Step): boolean {
  return liveMark(step)?.startsWith(markOf(step)) === true;
}

/** Whether this run creates the object, or an interrupted one has. Any other object has a newer status than the backup. */
export function isNew(step: Step): boolean {
  return step.live === undefined || liveMark(step) === markOf(step);
}

/**
 * Whether an unfinished object has other values than both its first write and its last one.
 *
 * @param finished what the last write makes of it
 */
export function isEditedSince(step: Step, finished = step.wanted): boolean {
  const { ref, live, meanwhile } = step;
  if (live === undefined) return false;
  // It gets its owners between the two.
  const ownerReferences = listAt(live.metadata, 'ownerReferences');
  const last = { ...finished, metadata: { ...finished.metadata, ownerReferences } };
  const first = {
    ...last,
    ...(meanwhile && { spec: { ...objectAt(last, 'spec'), ...meanwhile } }),
  };
  return !isSame(ref, live, first) && !isSame(ref, live, last);
}

/** Plans only the writes that an interrupted restore has left. @param finished as in `isEditedSince` */
export function planFinish(step: Step, finished = step.wanted): void {
  step.action = 'finish';
  note(step, 'An interrupted restore has written it, and this one finishes it.');
  if (isEditedSince(step, finished)) note(step, 'It differs from the backup, and is not replaced.');
}
