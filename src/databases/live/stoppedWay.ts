/* Whole databases that can't go into a running server are left to the cluster type's own adapter, which stops it. */
import type { RestoreChoices } from '../../core/model/model';
import type { PlanLine } from '../../core/model/plan';
import { warning } from '../../core/model/planLines';
import { listRequestedParts } from './decide';
import type { SelectedPart } from './selection';

const LIVE_ANSWER = /^(into(:.*)?|intoDatabase|lockSeconds|relatedRows)$/;

/** That adapter would ignore any other choice, and replace the database. */
export function fitsStoppedWay(parts: readonly SelectedPart[], choices: RestoreChoices): boolean {
  if (Object.keys(choices.answers ?? {}).some((key) => LIVE_ANSWER.test(key))) return false;
  return listRequestedParts(parts, choices).every(
    ({ table, policy }) => !table && policy === 'replace',
  );
}

export function stoppedLine(reason: string, questions: PlanLine['questions'] = []): PlanLine {
  const title = 'The databases are loaded while their servers are stopped';
  return { ...warning('database.stopped', title, reason), questions };
}

/** Returns that line if a plan has blockers, and a stopped server would have none of them. */
export function stoppedLineFor(items: readonly PlanLine[]): PlanLine | undefined {
  const lines = items
    .filter(({ severity }) => severity === 'blocker')
    .map(({ code, title, detail = '', questions }) => {
      if (code === 'database.noServer') return stoppedLine(`${title}.`, questions);
      return code === 'database.needsStop' ? stoppedLine(detail) : undefined;
    });
  return lines.includes(undefined) ? undefined : lines[0];
}
