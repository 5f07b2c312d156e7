import { objectAt, textAt } from '../../shared/jsonValues';
import type { Definition } from '../archive/layout';

const MODES = [
  ['ReplicatedJob', 'a replicated job'],
  ['GlobalJob', 'a global job'],
  ['Global', 'global'],
] as const;

export function modeText(definition: Definition): string {
  const mode = objectAt(definition.value, 'Spec', 'Mode');
  return MODES.find(([key]) => mode[key] !== undefined && mode[key] !== null)?.[1] ?? 'replicated';
}

export function isJob(definition: Definition): boolean {
  return modeText(definition).endsWith('job');
}

/** The member that we add to a service that can finish: whether it has. */
export const FINISHED = 'Finished';

export function restartConditionOf({ value }: Definition): string {
  return textAt(value, 'Spec', 'TaskTemplate', 'RestartPolicy', 'Condition') ?? 'any';
}

export function canFinish(service: Definition): boolean {
  return isJob(service) || restartConditionOf(service) !== 'any';
}

/** Docker runs such a service again if it is scaled up. So it is never stopped. */
export function isFinished(service: Definition | undefined): boolean {
  return service?.value[FINISHED] === true;
}
