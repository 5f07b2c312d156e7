import type { PlanLine, ListedQuestion } from '../../../../core/model/plan';
import { applicableLines, blocker, info, warning } from '../../../../core/model/planLines';
import { counted, truncatedListText } from '../../../../text/figures';
import { agentRightsAdvice } from '../../cluster/agentRights';
import { JOBS_ANSWER } from '../resources/jobs';
import { VOLUMES_ANSWER, STORAGE_CLASS_ANSWER } from '../resources/volumes';
import { isWritten, type Step, type Topic } from '../step';
import type { Planning } from '../planning';

const JOBS_QUESTION: ListedQuestion = {
  answer: JOBS_ANSWER,
  title: 'Jobs that had not ended',
  value: 'suspend',
  options: [
    { value: 'suspend', label: 'Keep them suspended' },
    { value: 'run', label: 'Run them again' },
  ],
};

const VOLUMES_QUESTION: ListedQuestion = {
  answer: VOLUMES_ANSWER,
  title: 'Claims whose volume is missing',
  value: 'old',
  options: [
    { value: 'old', label: 'Use the disks that they had' },
    { value: 'new', label: 'Give them new, empty volumes' },
  ],
};

export const STORAGE_CLASS_QUESTION: ListedQuestion = {
  answer: STORAGE_CLASS_ANSWER,
  title: 'Another storage class for the new claims',
};

export function idsText(steps: readonly Step[]): string {
  return truncatedListText(steps.map(({ id }) => id));
}

const MAX_NAMED = 3;

function idsOrKindsText(steps: readonly Step[]): string {
  if (steps.length <= MAX_NAMED) return idsText(steps);
  return [...new Set(steps.map(({ resource }) => resource.kind))].sort().join(', ');
}

/** Each webhook has a line of its own. */
const awaitedDrivers = ({ awaits = [] }: Step) =>
  awaits.flatMap(({ provider }) => (provider.isDriver ? provider : []));

/** Sums up what the steps have in common. */
export function planLines({ steps }: Planning): PlanLine[] {
  const line = (some: Step[], make: (count: number, names: string) => PlanLine) =>
    some.length > 0 && make(some.length, idsText(some));
  const about = (topic: Topic) =>
    steps.filter(
      (step) =>
        (isWritten(step) || step.action === 'omit') &&
        step.notes.some((one) => one.topic === topic),
    );
  const refused = (code: string) => steps.filter((step) => step.code === code);
  const omitted = steps.filter(
    ({ action, isDependency, notes }) =>
      action === 'omit' && isDependency !== true && !notes.some(({ topic }) => topic),
  );
  const rights = agentRightsAdvice(
    refused('unreadable')
      .flatMap(({ notes }) => notes.map(({ text }) => text))
      .join(),
  );
  const terminating = new Set([
    ...refused('namespaceTerminating').map(({ ref }) => ref.namespace ?? ''),
    ...refused('terminating').flatMap(({ ref }) => (ref.resource === 'namespaces' ? ref.name : [])),
  ]);
  return applicableLines(
    ...[...terminating].map((name) =>
      blocker(
        'kubernetes.terminating',
        `The namespace ${name} is being deleted`,
        `Wait until it is gone, or restore under another name. "kubectl describe namespace ${name}" shows what it waits for.`,
      ),
    ),
    line(refused('apiNotServed'), (count, names) =>
      warning(
        'kubernetes.apiNotServed',
        `This cluster does not serve the API version of ${counted(count, 'object')}`,
        `${names}.`,
      ),
    ),
    line(about('address'), (count, names) =>
      warning(
        'kubernetes.address',
        `${counted(count, 'Service')} will get another address or port`,
        `${names}.`,
      ),
    ),
    line(about('token'), (count, names) =>
      warning(
        'kubernetes.token',
        `${counted(count, 'token')} will change`,
        `Give the new value to whoever uses ${names}.`,
      ),
    ),
    line(about('newVolume'), (count, names) =>
      warning('kubernetes.newVolume', `${counted(count, 'claim')} will be empty`, `${names}.`),
    ),
    line(about('oldVolume'), (count, names) =>
      warning(
        'kubernetes.oldVolume',
        `The disk of ${counted(count, 'volume')} may no longer exist`,
        `This restore writes no data into ${names}.`,
        { questions: [VOLUMES_QUESTION] },
      ),
    ),
    line(about('job'), (count, names) =>
      warning(
        'kubernetes.jobs',
        `${counted(count, 'Job')} had not ended when the backup was made`,
        `${names}.`,
        { questions: [JOBS_QUESTION] },
      ),
    ),
    line(about('status'), (count, names) =>
      warning(
        'kubernetes.statusDenied',
        `This user may not write the status of ${counted(count, 'object')}`,
        `${names}. The effect is shown with each object. To avoid it, restore as a user who may update their status.`,
      ),
    ),
    line(about('storageClass'), (count, names) =>
      warning(
        'kubernetes.storageClass',
        `The storage class of ${counted(count, 'claim')} does not exist`,
        `Create or restore the class, or a volume of it. Pending until then: ${names}.`,
      ),
    ),
    line(refused('storageClass'), (count, names) =>
      warning(
        'kubernetes.storageClass',
        `${counted(count, 'claim')} can't get a volume`,
        `${names}. The reason is shown with each claim.`,
        { questions: [STORAGE_CLASS_QUESTION] },
      ),
    ),
    line(about('lostNode'), (count, names) =>
      warning(
        'kubernetes.lostNode',
        `No node of this cluster can reach ${counted(count, 'volume')}`,
        `${names}. No pod can use them until their node or zone is back.`,
        { questions: [VOLUMES_QUESTION] },
      ),
    ),
    line(about('priorityClass'), (count, names) =>
      warning(
        'kubernetes.priorityClass',
        `The priority class of ${counted(count, 'workload')} does not exist`,
        `Create or restore the class. Without pods until then: ${names}.`,
      ),
    ),
    line(about('snapshot'), (count, names) =>
      warning(
        'kubernetes.snapshots',
        `${counted(count, 'object')} of volume snapshots will be left out`,
        `${names}. If the storage still has a snapshot, import it by its snapshotHandle.`,
      ),
    ),
    line(about('gitOps'), (count, names) =>
      warning(
        'kubernetes.gitOps',
        `Argo CD or Flux may change ${counted(count, 'object')} back`,
        `${names}. If Git has another state, revert that too, or suspend the sync first.`,
      ),
    ),
    line(about('mutated'), (count, names) =>
      info(
        'kubernetes.mutated',
        `Defaults or webhooks of this cluster will change ${counted(count, 'object')}`,
        `${names}.`,
      ),
    ),
    line(about('unchecked'), (count, names) =>
      info(
        'kubernetes.unchecked',
        `The server could not check ${counted(count, 'object')}`,
        `${names}. The reason is shown with each object.`,
      ),
    ),
    line(about('newNamespace'), (count) =>
      info(
        'kubernetes.newNamespace',
        `The server can't check ${counted(count, 'object')} before the namespace exists`,
        'It may still refuse some during the restore.',
      ),
    ),
    ...[...new Set(steps.flatMap(awaitedDrivers))].map(({ title, workloads }) =>
      info(
        'kubernetes.driverFirst',
        `Claims are filled when ${title} runs`,
        `${idsText(workloads)}.`,
      ),
    ),
    rights !== undefined &&
      warning('kubernetes.agentRights', "The agent's account may not restore", rights),
    line(about('ownAgent'), (_, names) =>
      info('kubernetes.ownAgent', 'The running agent stays as it is', `Left out: ${names}.`),
    ),
    line(omitted, (count) =>
      info(
        'kubernetes.omitted',
        `${counted(count, 'object needs', 'objects need')} no restore`,
        `The cluster creates such objects itself, or they had ended or were being deleted. Left out: ${idsOrKindsText(omitted)}.`,
      ),
    ),
  );
}
