import { listAt, textAt } from '../../shared/jsonValues';
import type { KubernetesObject } from '../objects/object';
import { matches } from '../archive/selection';
import { kubernetesErrors } from '../errors';
import { isBeingDeleted } from '../cluster/cluster';
import { DATA_ANNOTATION, type Settings } from '../settings';
import { controllerOf } from '../objects/pods';
import type { ClaimName } from './site/claimUsers';

export const isBound = (claim: KubernetesObject | undefined): boolean =>
  textAt(claim, 'status', 'phase') === 'Bound';

export const isExclusive = (claim: KubernetesObject | undefined): boolean =>
  listAt(claim, 'spec', 'accessModes').includes('ReadWriteOncePod');

/** A claim without a volume has no data yet, and that of an ephemeral volume ends with its pod. */
export function wantsData({ claims = {} }: Partial<Settings>, claim: KubernetesObject): boolean {
  const { name, namespace = '' } = claim.metadata;
  const isIn = (patterns?: string[]) =>
    patterns?.some((pattern) => matches(pattern, `${namespace}/${name}`));
  const annotation = textAt(claim.metadata, 'annotations', DATA_ANNOTATION)?.toLowerCase();
  if (!textAt(claim, 'spec', 'volumeName') || controllerOf(claim)['kind'] === 'Pod') return false;
  if (isIn(claims.exclude) === true || annotation === 'false') return false;
  return annotation === 'true' || (isIn(claims.include) ?? true);
}

/** The patterns of `claims.excludePaths` that apply to a claim, in the order of the configuration. */
export function excludedPathsOf(
  { claims }: Partial<Settings>,
  { namespace, claim }: ClaimName,
): string[] {
  return Object.entries(claims?.excludePaths ?? {}).flatMap(([pattern, paths]) =>
    matches(pattern, `${namespace}/${claim}`) ? paths : [],
  );
}

const isBlock = (claim: KubernetesObject) => textAt(claim, 'spec', 'volumeMode') === 'Block';

/** Whether a helper can mount it, at least while no other pod does. */
export const canMount = (claim: KubernetesObject): boolean =>
  !isBlock(claim) && !isBeingDeleted(claim);

/** @throws `kubernetes.notMountable` if no helper can mount it */
export function assertMountable(claim: KubernetesObject, isInUse: boolean): void {
  if (isBlock(claim))
    throw kubernetesErrors.notMountable({ message: 'It is a block device, which has no files.' });
  if (isBeingDeleted(claim))
    throw kubernetesErrors.notMountable({
      message: 'It is being deleted, so no new pod can mount it.',
      next: 'If you need its files, set the reclaim policy of its volume to Retain before its pod ends.',
    });
  if (isInUse && isExclusive(claim))
    throw kubernetesErrors.notMountable({
      message: 'Only one pod may mount it (ReadWriteOncePod), and it is in use.',
      next: 'Add it to "claims.stop". Or back it up with a dump or a CSI snapshot, and add it to "claims.exclude".',
    });
}
