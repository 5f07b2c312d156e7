import { createHash } from 'node:crypto';
import { textAt } from '../../shared/jsonValues';
import { isSame } from '../cluster/differences';
import { pathOf } from '../objects/paths';
import type { Step } from './step';
import { MARK, REPLACED, isHeld } from '../objects/marks';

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

/** The first write of these differs from the backup on purpose, or the cluster completes it. */
const WRITTEN_IN_STAGES = /^(persistentvolume(claim)?s|resourcequotas|(cron)?jobs\.batch|pods)$/;

/** Whether an unfinished object no longer has the values that the restore has written. */
export function isEditedSince({ ref, live, wanted }: Step): boolean {
  if (live === undefined || isHeld(live) || WRITTEN_IN_STAGES.test(ref.resource)) return false;
  return !isSame(ref, live, { ...wanted, metadata: live.metadata });
}
