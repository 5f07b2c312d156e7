import type { RestoreChoices } from '../../../core/model';
import type { Definition } from '../archive/layout';
import { answered, cannot, CODES, type Decision } from '../restore/model';

/**
 * Answer with which a restore makes no containers, none of their networks, and none of the files that they mount. A
 * rehearsal gives it: its containers could reach what the real ones work with, and its files are those of this machine.
 */
export const WITHOUT_CONTAINERS = 'withoutContainers';

/** Why an object of one engine is not made in a rehearsal; undefined where it is. */
export function notRehearsed(
  { kind, node }: Definition,
  choices: RestoreChoices,
): Decision | undefined {
  if (node === undefined || kind === 'volume' || !answered(choices, WITHOUT_CONTAINERS)) {
    return undefined;
  }
  return cannot(CODES.dependencyMissing, 'Rehearsals do not start containers.');
}
