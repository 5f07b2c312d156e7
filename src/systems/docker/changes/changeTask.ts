import type { RestoreChoices } from '../../../core/model/model';
import type { PlannedChange } from '../../../core/model/plan';
import type { RunContext } from '../../../core/ports';
import type { DockerEngine } from '../engine/engine';
import type { Definition } from '../archive/layout';
import type { RestoreSource } from './model';
import type { LiveTarget } from './target';

/** Everything that is needed to apply one change. */
export interface ChangeTask {
  change: PlannedChange;
  definition: Definition;
  source: RestoreSource;
  live: LiveTarget;
  manager: DockerEngine;
  choices: RestoreChoices;
  /** A secret's value, in base64. Undefined for other kinds. */
  secretValue: string | undefined;
  context: RunContext;
}

/** Returns the name of a change's object on the target. */
export function targetName({ change }: Pick<ChangeTask, 'change'>): string {
  return change.target ?? change.name;
}
