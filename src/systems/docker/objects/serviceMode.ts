import { objectAt } from '../../shared/jsonValues';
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
