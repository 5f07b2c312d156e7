import { getNodeValue } from 'jsonc-parser';
import type { Node } from 'jsonc-parser';
import type { Doubled, TextProblem } from './textFile';

export interface Contradiction extends TextProblem {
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
export function contradictions(
  doubled: readonly Doubled[],
  lineOf: (offset: number) => number,
): { faults: Contradiction[]; doubts: Contradiction[] } {
  const faults: Contradiction[] = [];
  const doubts: Contradiction[] = [];
  for (const { path, values } of doubled) {
    const last = values.at(-1);
    if (last === undefined) continue;
    const [top, name] = path;
    const of = top === 'clusters' && typeof name === 'string' ? { cluster: name } : {};
    const lines = values.map((value) => lineOf(value.offset));
    const where = `in the lines ${lines.slice(0, -1).join(', ')} and ${lines.at(-1) ?? ''}`;
    const tell = (list: Contradiction[], message: string) =>
      list.push({ ...of, offset: last.parent?.offset ?? last.offset, message });
    if (path.length === 2 && top === 'clusters') {
      const text = `There are ${values.length} clusters named "${name ?? ''}", ${where}. Only the last one is used`;
      tell(
        doubts,
        `${text}, and the others are not backed up. Give each cluster a different name.`,
      );
    } else if (path.at(-1) === 'encryption' && isSwitchedOff(values)) {
      tell(
        faults,
        `"${path.join('.')}" appears ${values.length} times, ${where}, and the last one turns encryption off. Keep only the right one.`,
      );
    } else {
      tell(
        doubts,
        `"${path.join('.')}" appears ${values.length} times, ${where}. Only the last one is used. Keep only the right one.`,
      );
    }
  }
  return { faults, doubts };
}

function isSwitchedOff(values: readonly Node[]): boolean {
  const [last, ...others] = values.map((value) => getNodeValue(value) as unknown).reverse();
  return last === 'none' && others.some((value) => value !== 'none');
}
