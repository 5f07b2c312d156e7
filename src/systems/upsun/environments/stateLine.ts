import type { PlanLine } from '../../../core/model/plan';
import { warning, blocker } from '../../../core/model/planLines';
import { ACTIVATIONS } from './activate';
import { isActive, isBusy, offersOperation } from './environments';
import type { Environment } from '../api/apiSchemas';

/**
 * Returns a plan line unless the environment is active and idle, and the platform allows the operation.
 *
 * @param answers to the questions of an earlier plan
 * @param purpose "backed up", "restored to"
 */
export function environmentStateLine(
  environment: Environment,
  answers: Readonly<Record<string, string>> | undefined,
  purpose: 'backed up' | 'exported' | 'restored to',
): PlanLine | undefined {
  const { id, status } = environment;
  if (!isActive(environment)) return inactiveLine(environment, answers, purpose);
  if (isBusy(environment)) {
    return warning(
      'upsun.waits',
      `Another activity is running on ${id}: this operation waits until it ends`,
      `The platform runs one activity at a time on an environment, and reports the state "${status ?? 'dirty'}".`,
    );
  }
  if (purpose !== 'backed up' || offersOperation(environment, 'backup')) return undefined;
  return blocker(
    'upsun.notOffered',
    `The platform does not allow a backup of ${id}`,
    `The environment is active and idle, so the user of the API token lacks a role: admin for environments of ${environment.type === undefined ? 'its type' : `type ${environment.type}`}.`,
  );
}

function inactiveLine(
  environment: Environment,
  answers: Readonly<Record<string, string>> | undefined,
  purpose: string,
): PlanLine {
  const { id, status } = environment;
  const activation = ACTIVATIONS[status ?? ''];
  if (activation === undefined) {
    return blocker(
      'upsun.notActive',
      `${id} is ${status ?? 'in an unknown state'}`,
      `Only active environments can be ${purpose}.`,
    );
  }
  const { operation } = activation;
  const isPaused = operation === 'resume';
  if (!offersOperation(environment, operation)) {
    return blocker(
      'upsun.notActive',
      `${id} is ${status ?? ''}, and the platform does not allow you to ${operation} it`,
      `Only active environments can be ${purpose}. The user of the API token may lack the role, or the project may have reached its limit of active environments.`,
    );
  }
  const isAgreed = answers?.[operation] === 'yes';
  const verb = isPaused ? 'Resume' : 'Activate';
  return (isAgreed ? warning : blocker)(
    'upsun.inactive',
    isAgreed
      ? `${id} is ${status ?? ''} and will be ${isPaused ? 'resumed' : 'activated'} first`
      : `${id} is ${status ?? ''}`,
    `Only active environments can be ${purpose}. ${isPaused ? 'After that, it runs and uses resources of the project until you pause it again.' : 'Activation deploys it, which takes some minutes. It uses resources of the project until you deactivate it.'}`,
    {
      questions: [
        {
          answer: operation,
          title: `${verb} ${id} first?`,
          // Any other answer leaves the plan blocked.
          options: [{ value: 'yes', label: 'Yes' }],
          ...(isAgreed && { value: 'yes' }),
          action: `${verb} ${id} first`,
        },
      ],
    },
  );
}
