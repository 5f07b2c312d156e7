import { createHash } from 'node:crypto';
import { objectAt, omitKeys, textAt, deleteKey, isEmpty } from '../../shared/jsonValues';
import type { KubernetesObject } from '../../shared/kubernetesObjects/object';
import { pathOf } from '../../shared/kubernetesObjects/paths';
import type { Step } from './step';

/** An object has this from its first write until it has its owners, status and field managers. */
export const MARK = 'cluster-backup/unfinished';

/** The label of a stopped workload, with its replicas before. An annotation would be copied to its revisions. */
export const STOPPED = 'cluster-backup/replicas';

/** Earlier versions had no records, and gave a claim this annotation while they wrote its files. */
export const FILLING = 'cluster-backup/filling';

export const isHalfFilled = ({ metadata }: KubernetesObject): boolean =>
  textAt(metadata, 'annotations', FILLING) !== undefined;

const REPLACED = '-replaced';
const WITH_REVISIONS = ['deployments.apps', 'statefulsets.apps', 'daemonsets.apps'];

/** Operators copy labels into selectors. But a workload copies its annotations to its revisions, for good. */
export function markField({ ref }: Step): 'labels' | 'annotations' {
  return WITH_REVISIONS.includes(ref.resource) ? 'labels' : 'annotations';
}

/** Names the object and its version in the backup, so that neither a copy of it nor another backup's mark counts. */
export function markOf({ ref, object: { metadata } }: Step, isReplaced = false): string {
  const parts = [pathOf(ref), textAt(metadata, 'uid'), textAt(metadata, 'resourceVersion')];
  const hash = createHash('sha256').update(parts.join(' ')).digest('hex').slice(0, 16);
  return isReplaced ? hash + REPLACED : hash;
}

const liveMark = (step: Step) => textAt(step.live, 'metadata', markField(step), MARK);

export function isUnfinished(step: Step): boolean {
  return liveMark(step)?.startsWith(markOf(step)) === true;
}

/** What has no replicas counts as one, unless it is suspended. */
export function replicasOf(workload: KubernetesObject): number {
  const { replicas, suspend } = objectAt(workload, 'spec');
  return typeof replicas === 'number' ? replicas : Number(suspend !== true);
}

function scaled(workload: KubernetesObject, replicas: number): KubernetesObject {
  const spec = objectAt(workload, 'spec');
  return {
    ...workload,
    spec: { ...spec, ...('jobTemplate' in spec ? { suspend: replicas === 0 } : { replicas }) },
  };
}

export function isHeld(object: KubernetesObject): boolean {
  return /^\d+$/.test(textAt(object.metadata, 'labels', STOPPED) ?? '') && replicasOf(object) === 0;
}

export function asHeld(workload: KubernetesObject): KubernetesObject {
  const replicas = replicasOf(workload);
  if (replicas === 0) return workload;
  const labels = { ...objectAt(workload.metadata, 'labels'), [STOPPED]: String(replicas) };
  return { ...scaled(workload, 0), metadata: { ...workload.metadata, labels } };
}

/** A workload that a restore has stopped, as it will be afterwards. So neither the stop nor the start changes a plan. */
export function asStarted(object: KubernetesObject): KubernetesObject {
  const replicas = textAt(object.metadata, 'labels', STOPPED);
  if (replicas === undefined) return object;
  const labels = omitKeys(objectAt(object.metadata, 'labels'), STOPPED);
  const metadata = { ...object.metadata, labels };
  if (isEmpty(labels)) deleteKey(metadata, 'labels');
  return { ...(isHeld(object) ? scaled(object, Number(replicas)) : object), metadata };
}

/** By a restore of any backup. */
export function isUnfinishedNewClaim({ metadata }: KubernetesObject): boolean {
  return textAt(metadata, 'annotations', MARK)?.endsWith(REPLACED) === false;
}

/** Whether this run creates the object, or an interrupted one has. Any other object has a newer status than the backup. */
export function isNew(step: Step): boolean {
  return step.live === undefined || liveMark(step) === markOf(step);
}
