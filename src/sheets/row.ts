import {
  applicableEntries,
  factsWithValues,
  type List,
  type Notice,
  type Sheet,
} from '../core/model/sheet';
import { ageText, bytesText } from '../text/figures';

/** A sheet that is also a row of a tree or a pick. */
export interface RowSheet extends Sheet, Partial<Pick<Notice, 'tone' | 'icon'>> {
  /** The labels that the row shows before its facts. */
  words?: List<string>;
  /** Replaces the title for screen readers: "Volumes of prod". */
  screenReaderTitle?: string | undefined;
  /** Replaces all that screen readers read. */
  spoken?: List<string>;
  /** What screen readers read last. */
  screenReaderHint?: string | undefined;
}

/** Marks a backup that the next prune deletes. */
export const TO_BE_PRUNED = 'to be pruned';

/** Returns the texts that a row shows next to its title. */
export function rowFacts(
  { words: labels, facts }: Pick<RowSheet, 'words' | 'facts'>,
  now: Date,
): string[] {
  const texts = factsWithValues(facts).map(([, value, { as, row }]) => {
    if (row !== true) return row;
    if (as === 'time') return ageText(value, now);
    return as === 'bytes' ? bytesText(Number(value)) : String(value);
  });
  return [...new Set(applicableEntries([...(labels ?? []), ...texts]))].filter(Boolean);
}

/** Puts a problem before a name, because a narrow view cuts off the end. */
export function rowTitle(problem: string | false | undefined, name: string): string {
  return problem ? `${problem}: ${name}` : name;
}

/** Formats a result as one line: its title, and the facts of its row. */
export function resultLine(sheet: Pick<Sheet, 'title' | 'facts'>): string {
  const facts = rowFacts(sheet, new Date()).join(', ');
  return facts === '' ? sheet.title : `${sheet.title}: ${facts}`;
}

export function warningsOf({ notices }: Pick<Sheet, 'notices'>): string[] {
  return applicableEntries(notices).flatMap(({ tone, title }) => (tone === 'warning' ? title : []));
}
