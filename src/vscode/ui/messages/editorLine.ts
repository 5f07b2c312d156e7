import type { PlanLine } from '../../../core/model/plan';
import { editorAdvice } from './errorMessage';

/** Returns a line of a plan whose detail names the editor's commands instead of command lines. */
export function editorLine(line: PlanLine): PlanLine {
  const { detail, advice } = line;
  if (detail === undefined) return line;
  return { ...line, detail: editorAdvice({ next: detail, advice }) };
}
