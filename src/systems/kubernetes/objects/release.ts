import { isGenerated } from './generated';
import { isReleaseRecord, releaseOf } from './helm';
import type { KubernetesObject } from './object';
import type { ObjectRef } from './paths';

/** The Helm release under which an object is shown. Old revisions and ReplicaSets would crowd out its objects. */
export function shownReleaseOf(ref: ObjectRef, object: KubernetesObject) {
  return isReleaseRecord(ref) || isGenerated(ref, object) ? undefined : releaseOf(ref, object);
}
