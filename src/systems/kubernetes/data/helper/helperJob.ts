import type { HelperShell } from '../../../../core/ports';
import { versionProblem } from '../../../../restic/output';
import { shellScript } from '../../../../text/script';
import { objectAt, textAt } from '../../../shared/jsonValues';
import { volumeId } from '../../archive/storedData';
import type { KubernetesObject } from '../../objects/object';
import { kubernetesErrors } from '../../errors';
import { type Cluster, orRefusal, Refusal, uidOf } from '../../cluster/cluster';
import type { DataRun } from '../dataRun';
import { HELPER_LABEL, JOBS, PODS } from '../../objects/pods';
import {
  admittedPod,
  assertHarmless,
  createPod,
  newHelperName,
  ownerReferenceTo,
  uidOfPod,
} from './admission';
import { runScript, shellIn } from './exec';
import { containerNameOf, type HelperRequest, MOUNT, refusedError } from './helperPod';
import type { Helper } from './helperPool';
import { endedError, hasStopped, imageError, untilRunning } from './podStart';
import surveyHelper from './surveyHelper.sh';

/** We keep moving the Job's deadline. If we are killed, the cluster deletes it with its pod, also one that never started. */
const LIFETIME_SECONDS = 120;
const RENEW_MS = 30_000;
const POLICIES = {
  id: 'networkpolicies.networking.k8s.io',
  apiVersion: 'networking.k8s.io/v1',
  kind: 'NetworkPolicy',
  namespaced: true,
};

const SURVEY = shellScript([surveyHelper], { mount: MOUNT });
/** Of a mask of capabilities with which root has all rights that it needs. */
const LAST_CAPABILITY_DIGITS = { read: '2367abef', write: '37bf' };

/**
 * We create the pod ourselves. A Job's controller would get another pod from admission than our dry run, and could
 * mount the claim before we have seen that. The Job only owns the pod, and gives it a deadline.
 *
 * @throws as `admittedPod` and `untilRunning`
 */
export async function startJob(
  run: DataRun,
  request: HelperRequest,
  patienceMs?: number,
): Promise<Helper> {
  const { cluster, helpers } = run;
  const { namespace, access } = request;
  const name = newHelperName();
  const { template } = await admittedPod(run, request, name);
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
        metadata: { ...objectAt(template, 'metadata'), name },
        spec: { ...deadline(), parallelism: 0, ttlSecondsAfterFinished: 0, template },
      }),
    );
    if (created instanceof Refusal) throw refusedError(created.message);
    if (request.database) await isolate(cluster, created);
    const admitted = await createPod(cluster, namespace, template, { name, uid: uidOf(created) });
    if (typeof admitted === 'string') throw refusedError(admitted);
    assertHarmless(run, request, admitted);
    const readPod = async () =>
      (await cluster.list(PODS, namespace, undefined, `job-name=${name}`))[0];
    const pod = await untilRunning(run, request, readPod, patienceMs);
    const node = textAt(pod, 'spec', 'nodeName') ?? '';
    if ((request.node ?? node) !== node) throw movedError(request, node);
    const container = { namespace, pod: name, container: containerNameOf(request) };
    const shell = shellIn(cluster.client, container);
    const whyEnded = async () => {
      const now = await readPod();
      return now && !hasStopped(now, request) ? undefined : endedError(now, request);
    };
    const said = request.database
      ? ''
      : await survey(shell, request, cluster.signal).catch(async (error: unknown) => {
          throw (await whyEnded()) ?? error;
        });
    const hasSELinux = !said.includes('no SELinux');
    if (!hasSELinux) helpers.nodesWithoutSELinux.add(node);
    const uid = uidOfPod(pod, request);
    const isRoot = uid === 0;
    return {
      job: name,
      container,
      shell,
      confirmedShell: shellIn(cluster.client, container, 'confirmed'),
      uid,
      isRoot,
      mayBeSquashed:
        isRoot && !said.includes('full root') && !helpers.squashed.has(volumeId(request)),
      hasSELinux,
      access,
      node,
      whyEnded,
      stop,
    };
  } catch (error) {
    await stop();
    throw error;
  }
}

function movedError({ node = '' }: HelperRequest, actual: string) {
  return kubernetesErrors.helperRefused({
    message: `The helper pod must run on ${node}, but admission has moved it to ${actual}.`,
  });
}

/** Nothing listens in the pod anyway, so it also runs if the policy is refused. The policy is deleted with the Job. */
async function isolate(cluster: Cluster, job: KubernetesObject): Promise<void> {
  const { name, namespace } = job.metadata;
  const owner = ownerReferenceTo(name, uidOf(job));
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

/** Returns the output of `SURVEY`. */
async function survey(shell: HelperShell, { access }: HelperRequest, signal: AbortSignal) {
  const { errors } = await runScript(shell, [SURVEY, LAST_CAPABILITY_DIGITS[access]], signal);
  const problem = versionProblem(errors);
  if (problem !== undefined) throw imageError(`The helper's image ${problem}`);
  return errors;
}
