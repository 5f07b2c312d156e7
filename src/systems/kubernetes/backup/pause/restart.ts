import type { RunContext } from '../../../../core/ports';
import { listAt, objectAt, textAt } from '../../../shared/jsonValues';
import { Cluster, type Located, orRefusal, Refusal, uidOf } from '../../cluster/cluster';
import { findNotReady, readyPodsOf, START_SECONDS } from '../../cluster/notReady';
import { StepError } from '../../cluster/waitFor';
import { kubernetesErrors } from '../../errors';
import type { KubernetesObject } from '../../objects/object';
import { PODS } from '../../objects/pods';
import { quantityOf } from '../../objects/quantity';

/** A workload with ready pods, as it was before its stop. */
export interface RunningWorkload extends Located {
  name: string;
  live: KubernetesObject;
}

/** Admission only looks at new pods, so one that runs may not be allowed again. @throws StepError */
export async function assertRestartable(
  { client, signal }: Cluster,
  { name, ref: { namespace }, resource, live }: RunningWorkload,
): Promise<void> {
  const template = objectAt(live, 'spec', 'template');
  const own = listAt(live, 'spec', 'volumeClaimTemplates').map((one) => {
    const volume = textAt(one, 'metadata', 'name') ?? '';
    const claimName = `${volume}-${live.metadata.name}-0`;
    return { name: volume, persistentVolumeClaim: { claimName } };
  });
  const others = listAt(template, 'spec', 'volumes').filter(
    (one) => !own.some((claim) => claim.name === textAt(one, 'name')),
  );
  // Some policies refuse pods without a controller.
  const owner = {
    apiVersion: resource.apiVersion,
    kind: resource.kind === 'Deployment' ? 'ReplicaSet' : resource.kind,
    name: live.metadata.name,
    uid: uidOf(live),
    controller: true,
  };
  const metadata = {
    ...objectAt(template, 'metadata'),
    generateName: `${live.metadata.name}-`,
    ownerReferences: [owner],
  };
  const spec = { ...objectAt(template, 'spec'), volumes: [...own, ...others] };
  const result = await orRefusal(
    new Cluster(client, signal, 'dryRun').create(
      { resource: PODS, ref: { resource: PODS.id, namespace, name: live.metadata.name } },
      { apiVersion: PODS.apiVersion, kind: PODS.kind, metadata, spec },
    ),
  );
  if (!(result instanceof Refusal) || fitsAfterStop(result.message)) return;
  const reason = result.message.replace(/^pods "[^"]*" is forbidden: /, '');
  throw new StepError(`${name} would not start again, because its pods are refused: ${reason}`);
}

/** A quota is checked last, and counts the pods that still run. Their successors fit unless it is exceeded already. */
export function fitsAfterStop(refusal: string): boolean {
  const [, used, limited] = /exceeded quota: .*, used: (\S+), limited: (\S+)/.exec(refusal) ?? [];
  if (used === undefined || limited === undefined) return false;
  // Both lists have the same resources in the same order.
  const limits = limited.split(',').map(amountOf);
  return used.split(',').every((one, at) => amountOf(one) <= (limits[at] ?? 0));
}

/** @param entry such as `limits.memory=512Mi` */
function amountOf(entry: string): number {
  return quantityOf(entry.slice(entry.indexOf('=') + 1));
}

/** Waits until they have as many ready pods as before. @throws `kubernetes.notStarted` */
export async function untilRestarted(
  cluster: Cluster,
  workloads: readonly RunningWorkload[],
  context: RunContext,
): Promise<void> {
  const watched = workloads.map((one) => ({
    ...one,
    wanted: one.live,
    seconds: START_SECONDS,
    enoughPods: readyPodsOf(one.live),
    hadPods: true,
    hasJustStarted: true,
  }));
  const texts = [...(await findNotReady(cluster, watched, context, true))]
    .filter(([, { isTolerated }]) => !isTolerated)
    .map(([{ name }, { text }]) => `${name} does not run again after its stop. ${text}`);
  if (texts.length > 0) throw kubernetesErrors.notStarted({ message: texts.join(' ') });
}
