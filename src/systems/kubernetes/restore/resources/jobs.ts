import {
  cloneJson,
  deleteKey,
  type Json,
  type JsonObject,
  listAt,
  objectAt,
  omitKeys,
  pickKeys,
  textAt,
  valueAt,
} from '../../../shared/jsonValues';
import { isGenerated } from '../../objects/generated';
import { isNew } from '../mark';
import type { Planning } from '../planning';
import { note, omit, type Step } from '../step';
import { keepAdmitted } from './admitted';

export const JOBS_ANSWER = 'jobs';

const TO_RUN_AGAIN = 'To run it again, export it and create it with kubectl.';
const UID_LABELS = ['controller-uid', 'batch.kubernetes.io/controller-uid'];
const GENERATED_LABELS = [...UID_LABELS, 'job-name', 'batch.kubernetes.io/job-name'];

/** The condition with which a Job has ended. */
export function endOf(job: JsonObject | undefined): Json | undefined {
  return listAt(job, 'status', 'conditions').find(
    (one) =>
      /^(Complete|Failed)$/.test(textAt(one, 'type') ?? '') && textAt(one, 'status') === 'True',
  );
}

/** A Job is created suspended. It is resumed only once its status says that it has ended, or if the user asks. */
export async function adaptJob(step: Step, planning: Planning): Promise<void> {
  const { choices, now } = planning;
  const { wanted, live } = step;
  const spec = objectAt(wanted, 'spec');
  const end = endOf(wanted);
  if (end !== undefined && isNew(step)) {
    const ttl = spec['ttlSecondsAfterFinished'];
    const age = now.getTime() - Date.parse(textAt(end, 'lastTransitionTime') ?? '');
    if (live === undefined && typeof ttl === 'number' && age > ttl * 1000) {
      omit(
        step,
        `It has ended and expired, so the cluster would delete it at once. ${TO_RUN_AGAIN}`,
      );
      return;
    }
    if (endOf(live) === undefined && (await planning.isDenied(step, 'update', 'status'))) {
      keepFromRunning(step);
      return;
    }
    step.meanwhile = { suspend: true };
    step.status = endedStatus(objectAt(wanted, 'status'), end);
    note(step, `It gets its status ${textAt(end, 'type') ?? ''} back, and does not run.`);
    return;
  }
  const isWaiting = live === undefined || (isPaused(live) && !endOf(live));
  if (!isWaiting || isPaused(wanted)) return;
  if (choices.answers?.[JOBS_ANSWER] === 'run' && end === undefined) {
    step.meanwhile = { suspend: true };
    note(step, 'It runs from its start.', 'job');
  } else {
    spec['suspend'] = true;
    note(step, 'It stays suspended.', 'job');
  }
}

/** For an ended Job that can't get its status. A CronJob would never prune a suspended Job. */
function keepFromRunning(step: Step): void {
  if (isGenerated(step.ref, step.object)) {
    omit(step, 'It has ended. To restore it, ask for the right to update jobs/status.');
    return;
  }
  objectAt(step.wanted, 'spec')['suspend'] = true;
  note(
    step,
    'It has ended, but gets no status. It stays suspended, so that it does not run again.',
    'status',
  );
}

function isPaused(job: JsonObject): boolean {
  return valueAt(job, 'spec', 'suspend') === true || valueAt(job, 'spec', 'parallelism') === 0;
}

/** Since Kubernetes 1.31, an end needs the condition that announces it. Older versions did not set that. */
function endedStatus(status: JsonObject, end: Json): JsonObject {
  const type = textAt(end, 'type') === 'Complete' ? 'SuccessCriteriaMet' : 'FailureTarget';
  const conditions = listAt(status, 'conditions');
  const has = conditions.some((one) => textAt(one, 'type') === type);
  return {
    ...omitKeys(status, 'active', 'ready', 'terminating', 'uncountedTerminatedPods'),
    conditions: has ? conditions : [{ ...objectAt(end), type }, ...conditions],
  };
}

/** A CronJob must not run among half-restored objects, nor catch up when it is resumed or gets another schedule. */
export async function adaptCronJob(step: Step, planning: Planning): Promise<void> {
  step.meanwhile = { suspend: true };
  // A new CronJob counts missed runs from its creation, so it has none to skip.
  if (step.live === undefined || isPaused(step.wanted)) return;
  step.skipsMissedRuns = !(await planning.isDenied(step, 'update', 'status'));
  if (!step.skipsMissedRuns)
    note(step, 'When it is restored, it may start one missed run at once.', 'status');
}

/** Without the right to its status, resuming or rescheduling a CronJob needs the user's consent to a missed run. */
export function checkMissedRun(step: Step, planning: Planning): void {
  const { action, live, wanted, skipsMissedRuns } = step;
  if (action !== 'replace' || skipsMissedRuns !== false) return;
  const differs = (field: string) =>
    valueAt(live, 'spec', field) !== valueAt(wanted, 'spec', field);
  if (!['suspend', 'schedule', 'timeZone', 'startingDeadlineSeconds'].some(differs)) return;
  planning.isAccepted(
    step,
    'missedRun',
    'It may start one missed run at once. Accept this, or ask for the right to update cronjobs/status.',
  );
}

/** A pod can't be suspended, so one that runs once is only restored if the user asks. */
export function adaptPod(step: Step, { choices }: Planning): void {
  const { wanted, live } = step;
  const spec = objectAt(wanted, 'spec');
  for (const field of ['nodeName', 'ephemeralContainers']) deleteKey(spec, field);
  Object.assign(spec, pickKeys(objectAt(live, 'spec'), 'nodeName', 'ephemeralContainers'));
  if (live !== undefined) keepAdmitted(wanted, live);
  if (live !== undefined || spec['restartPolicy'] === 'Always') return;
  if (/^(Succeeded|Failed)$/.test(textAt(wanted, 'status', 'phase') ?? '')) {
    omit(step, `It has ended. ${TO_RUN_AGAIN}`);
  } else if (choices.answers?.[JOBS_ANSWER] === 'run') {
    note(step, 'It runs from its start.', 'job');
  } else {
    step.action = 'omit';
    note(
      step,
      'It runs only once, and would start again. To restore it, choose to run Jobs again.',
      'job',
    );
  }
}

/** The server derives a Job's selector from its UID, and refuses another. */
export function withJobSelector(body: JsonObject, live: JsonObject | undefined): JsonObject {
  if (valueAt(body, 'spec', 'manualSelector') === true) return body;
  const job = objectAt(cloneJson(body));
  for (const path of [
    ['metadata', 'labels'],
    ['spec', 'template', 'metadata', 'labels'],
  ]) {
    const labels = objectAt(job, ...path);
    for (const label of UID_LABELS) deleteKey(labels, label);
    Object.assign(labels, pickKeys(objectAt(live, ...path), ...GENERATED_LABELS));
  }
  const selector = pickKeys(objectAt(live, 'spec'), 'selector');
  return { ...job, spec: { ...omitKeys(objectAt(job, 'spec'), 'selector'), ...selector } };
}
