import { getNodeValue, type Node } from 'jsonc-parser';
import type { DuplicateField, TextProblem } from './textFile';

export interface DuplicateFieldProblem extends TextProblem {
  /** Absent if the problem concerns the whole file. */
  cluster?: string;
}

/**
 * Reports fields that appear more than once. As in any JSON parser the last one wins, but it may never turn encryption
 * off.
 *
 * @param lineOf returns the one-based line of an offset
 * @returns `faults` make the entry unusable; `doubts` are only warnings
 */
export function duplicateFieldProblems(
  duplicates: readonly DuplicateField[],
  lineOf: (offset: number) => number,
): { faults: DuplicateFieldProblem[]; doubts: DuplicateFieldProblem[] } {
  const faults: DuplicateFieldProblem[] = [];
  const doubts: DuplicateFieldProblem[] = [];
  for (const { path, values } of duplicates) {
    const last = values.at(-1);
    if (last === undefined) continue;
    const [top, name] = path;
    const owner = top === 'clusters' && typeof name === 'string' ? { cluster: name } : {};
    const lines = values.map((value) => lineOf(value.offset));
    const where = `in the lines ${lines.slice(0, -1).join(', ')} and ${lines.at(-1) ?? ''}`;
    const addProblem = (list: DuplicateFieldProblem[], message: string) =>
      list.push({ ...owner, offset: last.parent?.offset ?? last.offset, message });
    if (path.length === 2 && top === 'clusters') {
      const text = `There are ${values.length} clusters named "${name ?? ''}", ${where}. Only the last one is used`;
      addProblem(
        doubts,
        `${text}, and the others are not backed up. Give each cluster a different name.`,
      );
    } else if (path.at(-1) === 'encryption' && turnsEncryptionOff(values)) {
      addProblem(
        faults,
        `"${path.join('.')}" appears ${values.length} times, ${where}, and the last one turns encryption off. Keep only the right one.`,
      );
    } else {
      addProblem(
        doubts,
        `"${path.join('.')}" appears ${values.length} times, ${where}. Only the last one is used. Keep only the right one.`,
      );
    }
  }
  return { faults, doubts };
}

function turnsEncryptionOff(values: readonly Node[]): boolean {
  const [last, ...others] = values.map((value) => getNodeValue(value) as unknown).reverse();
  return last === 'none' && others.some((value) => value !== 'none');
}
