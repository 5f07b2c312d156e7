import type { RestoreChoices } from '../../../core/model/model';
import type { Definition } from '../archive/layout';
import { cannotRestore, BLOCKER_CODES, type Decision } from './model';

/**
 * The answer with which a rehearsal skips containers, their networks and their mounted files. Its containers could reach
 * what the real ones use, and the files would be written on this machine. It is not for users, so `planCodes.ts` lacks it.
 */
export const REHEARSAL = 'rehearsal';

export function isRehearsal(choices: RestoreChoices): boolean {
  return choices.answers?.[REHEARSAL] === 'yes';
}

/** Returns the decision for an object that a rehearsal skips, or undefined if it is not skipped. */
export function skippedInRehearsal(
  { kind, node }: Definition,
  choices: RestoreChoices,
): Decision | undefined {
  if (node === undefined || kind === 'volume' || !isRehearsal(choices)) {
    return undefined;
  }
  const reason =
    kind === 'folder'
      ? 'Rehearsals do not write to the folders of a machine.'
      : 'Rehearsals do not start containers.';
  return cannotRestore(BLOCKER_CODES.dependencyMissing, reason);
}
