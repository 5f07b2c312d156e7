import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { HelperShell } from '../../../../core/ports';
import { versionProblem } from '../../../../restic/output';
import { listAt, objectAt, textAt } from '../../../shared/jsonValues';
import type { KubernetesObject } from '../../objects/object';
import { kubernetesErrors } from '../../errors';
import { isBeingDeleted, orRefusal, Refusal, uidOf } from '../../cluster/cluster';
import type { Cluster } from '../../cluster/cluster';
import type { DataRun } from '../dataRun';
import { hasEnded, HELPER_LABEL, isRunning, JOBS, PODS } from '../../objects/pods';
import { runScript, shellIn } from './exec';
import { admittedPod, containerNameOf, refusedError } from './helperPod';
import type { HelperRequest } from './helperPod';
import type { Helper } from './helperPool';

/** We keep moving the Job's deadline. If we are killed, the cluster deletes it with its pod, also one that never started. */
const LIFETIME_SECONDS = 120;
const RENEW_MS = 30_000;
const START_SECONDS = 300;
const POLICIES = {
  id: 'networkpolicies.networking.k8s.io',
  apiVersion: 'networking.k8s.io/v1',
  kind: 'NetworkPolicy',
  namespaced: true,
};

/** @throws `kubernetes.helperRefused`, `helperFailed` */
export async function startHelper(run: DataRun, request: HelperRequest): Promise<Helper> {
  const { cluster, settings } = run;
  const { namespace, access } = request;
  const admit = () => admittedPod(cluster, request, settings);
  const { pod: template, isRoot } = await admit();
  const name = `cluster-backup-${randomBytes(5).toString('hex')}`;
  const job = { resource: JOBS, ref: { resource: JOBS.id, namespace, name } };
  const started = performance.now();
  const deadline = () => ({
    activeDeadlineSeconds: Math.ceil((performance.now() - started) / 1000) + LIFETIME_SECONDS,
  });
  const deleteJob = await run.recordJob(job);
  // If this keeps failing, the pod ends, and the work reports that.
  const renewal = setInterval(
    () => void cluster.patch(job, { spec: deadline() }).catch(() => undefined),
    RENEW_MS,
  );
  const stop = (isIdle?: boolean) => {
    clearInterval(renewal);
    return deleteJob(isIdle);
  };
  try {
    const created = await orRefusal(
      cluster.create(job, {
        apiVersion: JOBS.apiVersion,
        kind: JOBS.kind,
        metadata: { name, labels: { [HELPER_LABEL]: access } },
        spec: { ...deadline(), backoffLimit: 0, ttlSecondsAfterFinished: 0, template },
      }),
    );
    if (created instanceof Refusal) throw refusedError(created.message);
    const readPod = async () => (await podsOfJob(cluster, job.ref))[0];
    if (request.database) await isolate(cluster, created);
    const seconds = settings.claims?.startSeconds ?? START_SECONDS;
    const pod = await untilRunning(request, readPod, admit, seconds);
    const container = { namespace, pod: pod.metadata.name, container: containerNameOf(request) };
    const shell = shellIn(cluster.client, container);
    const whyEnded = async () => endedError(await readPod());
    if (!request.database)
      await checkRestic(shell, cluster.signal).catch(async (error: unknown) => {
        throw (await whyEnded()) ?? error;
      });
    return {
      job: name,
      container,
      shell,
      confirmedShell: shellIn(cluster.client, container, 'confirmed'),
      isRoot,
      access,
      node: textAt(pod, 'spec', 'nodeName'),
      whyEnded,
      stop,
    };
  } catch (error) {
    await stop();
    throw error;
  }
}

function podsOfJob(cluster: Cluster, { namespace, name }: { namespace: string; name: string }) {
  return cluster.list(PODS, namespace, undefined, `job-name=${name}`);
}

/** Nothing listens in the pod anyway, so it also runs if the policy is refused. The policy is deleted with the Job. */
async function isolate(cluster: Cluster, job: KubernetesObject): Promise<void> {
  const { name, namespace } = job.metadata;
  const owner = { apiVersion: JOBS.apiVersion, kind: JOBS.kind, name, uid: uidOf(job) };
  await orRefusal(
    cluster.create(
      { resource: POLICIES, ref: { resource: POLICIES.id, namespace, name } },
      {
        apiVersion: POLICIES.apiVersion,
        kind: POLICIES.kind,
        metadata: { name, labels: { [HELPER_LABEL]: 'write' }, ownerReferences: [owner] },
        spec: {
          podSelector: { matchLabels: { 'job-name': name } },
          policyTypes: ['Ingress', 'Egress'],
        },
      },
    ),
  );
}

async function checkRestic(shell: HelperShell, signal: AbortSignal): Promise<void> {
  const problem = versionProblem((await runScript(shell, ['restic version >&2'], signal)).errors);
  if (problem !== undefined) throw imageError(`The helper's image ${problem}`);
}

function imageError(problem: string) {
  return kubernetesErrors.helperFailed({
    message: `${problem}.`,
    next: 'Set "incremental.image" to an image that the nodes can pull, with restic 0.18 or later and a shell.',
  });
}

function pullError({ database }: HelperRequest, reason = '') {
  if (database === undefined) return imageError(`The helper's image can't be pulled: ${reason}`);
  return kubernetesErrors.imageMissing({
    message: `The image ${database.image} can't be pulled: ${reason}.`,
  });
}

async function untilRunning(
  request: HelperRequest,
  readPod: () => Promise<KubernetesObject | undefined>,
  assertAdmitted: () => Promise<unknown>,
  seconds: number,
): Promise<KubernetesObject> {
  const end = performance.now() + seconds * 1000;
  for (let pauseMs = 100, wasCreated = false; ; pauseMs = Math.min(1000, pauseMs * 1.2)) {
    const pod = await readPod();
    wasCreated ||= pod !== undefined;
    const ended = wasCreated ? endedError(pod) : undefined;
    if (ended !== undefined) throw ended;
    if (pod !== undefined && isRunning(pod)) return pod;
    const waiting = objectAt(listAt(pod, 'status', 'containerStatuses')[0], 'state', 'waiting');
    const unscheduled = listAt(pod, 'status', 'conditions').find(
      (one) => textAt(one, 'reason') === 'Unschedulable',
    );
    const reason = textAt(unscheduled ?? waiting, 'message')?.replace(/\.+$/, '');
    if (textAt(waiting, 'reason')?.includes('Image')) throw pullError(request, reason);
    if (performance.now() > end) {
      // Other helpers may have used up a quota since the dry run.
      if (pod === undefined) await assertAdmitted();
      throw kubernetesErrors.helperFailed({
        message: `The helper pod did not start within ${seconds} seconds${reason === undefined ? '' : `: ${reason}`}.`,
        next: 'See "kubectl get events" in the namespace. If the disk or the image needs longer, raise "claims.startSeconds".',
      });
    }
    await sleep(pauseMs);
  }
}

function endedError(pod: KubernetesObject | undefined): Error | undefined {
  if (pod !== undefined && !isBeingDeleted(pod) && !hasEnded(pod)) return undefined;
  const state = objectAt(listAt(pod, 'status', 'containerStatuses')[0], 'state', 'terminated');
  const reason =
    textAt(pod, 'status', 'message') ?? textAt(state, 'message') ?? textAt(state, 'reason');
  return kubernetesErrors.helperFailed({
    message: `The helper pod was evicted, deleted or killed${reason === undefined ? '' : ` (${reason})`}.`,
  });
}
