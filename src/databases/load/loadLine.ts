import type { RestoreChoices } from '../../core/model/model';
import type { PlanLine, ListedQuestion } from '../../core/model/plan';
import { blocker, info, unlessAccepted, warning } from '../../core/model/planLines';
import { truncatedListText } from '../../text/figures';
import type { StoredDatabase } from '../record';

/** The key of the plan's answer with which a load continues after errors. */
const LENIENT_ANSWER = 'ignoreLoadErrors';

/** What to add to the message of a failed load. */
export const LENIENT_HINT = `To load all that can be loaded, and see what can't, restore again with the answer ${LENIENT_ANSWER}=yes.`;

export function isLenient({ answers }: RestoreChoices): boolean {
  return answers?.[LENIENT_ANSWER] === 'yes';
}

/** The line of a plan that loads dumps. @param names of the containers or workloads */
export function loadLine(names: readonly string[], choices: RestoreChoices): PlanLine {
  const list = truncatedListText([...new Set(names)]);
  if (isLenient(choices)) {
    const detail = 'The databases may then lack objects or rows. The result shows the last errors.';
    return warning('database.lenient', `Errors are ignored while ${list} is loaded`, detail);
  }
  const question: ListedQuestion = {
    answer: LENIENT_ANSWER,
    title: 'Continue after errors in a dump',
    options: [{ value: 'yes', label: 'Ignore errors' }],
    action: 'Ignore Errors',
  };
  return info(
    'database.load',
    `Loaded from a dump before anything starts: ${list}`,
    'If the dump contains users, they get their passwords of that time. The first error ends a load.',
    { questions: [question] },
  );
}

/** Refuses dumps that are known to change values. */
export function inexactDumpLines(
  dumps: readonly { database: Pick<StoredDatabase, 'place' | 'caveat'> }[],
  { accept }: RestoreChoices,
): PlanLine[] {
  return dumps.flatMap(({ database: { place, caveat } }) => {
    if (caveat === undefined) return [];
    const line = blocker(
      'database.inexact',
      `The dump of the database in ${place} is not exact: ${caveat}`,
      `Its files are exact, if the backup has read them in a pause or with a log. Restore ${place} for the same version of the server, or accept the changed values.`,
      { acceptable: true },
    );
    return unlessAccepted(line, accept);
  });
}

/** A load that has skipped statements is no success, although its server starts. */
export function ignoredErrorsProblem(ignored: string): string | undefined {
  if (ignored === '') return undefined;
  return `Objects or rows may be missing. Errors were ignored, the last of them: ${ignored.slice(-600)}`;
}
