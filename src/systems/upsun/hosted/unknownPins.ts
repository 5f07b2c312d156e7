import type { ErrorInfo } from '../../../core/errors';
import type { ListedQuestion, PlanLine } from '../../../core/model/plan';
import { blocker, warning } from '../../../core/model/planLines';
import type { BackupPlan, BackupRequest } from '../../../core/ports';
import { truncatedListText } from '../../../text/figures';
import { replacingAnswer, ROOM_ANSWER } from './quota';

/**
 * Returns the plan line for a backup that may replace others while the pins can't be read. It is a blocker until the
 * user's answer names these backups, so neither a schedule nor `--yes` can delete a pinned one.
 */
export function unknownPinsLine(
  pinsError: ErrorInfo | undefined,
  displaces: BackupPlan['displaces'],
  answers: BackupRequest['answers'],
): PlanLine | undefined {
  if (pinsError === undefined || displaces === undefined) return undefined;
  const { ids } = displaces;
  const value = replacingAnswer(ids ?? ['any']);
  const replaced = ids === undefined ? 'any backup' : truncatedListText(ids, 3);
  const isAllowed = answers?.[ROOM_ANSWER] === value;
  const next =
    pinsError.code === 'upsun.denied'
      ? "Use a token that may read the project's variables, or delete a backup that you don't need."
      : pinsError.next;
  const question: ListedQuestion = {
    answer: ROOM_ANSWER,
    title: 'Back up anyway?',
    options: [{ value, label: `Replace ${replaced}, even if pinned` }],
    action: 'Replace Even If Pinned',
    ...(isAllowed && { value }),
  };
  return (isAllowed ? warning : blocker)(
    'upsun.pinsUnknown',
    `This backup may replace ${replaced}, and it is not known which backups are pinned`,
    `The pins could not be read: ${pinsError.message} ${next}`,
    { questions: [question] },
  );
}
