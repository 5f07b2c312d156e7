import { applicableEntries, noticeText } from '../../core/sheet';
import type { Sheet } from '../../core/sheet';
import { resultLine, warningsOf } from '../../sheets/row';
import { counted } from '../../text/figures';
import type { Ui } from './ui';

/** The backup's page shows the remaining notes. */
const MAX_NOTES = 3;

/**
 * Shows a result as a notification, with warnings first and without IDs or paths.
 *
 * @returns the button that was selected
 */
export function notifyResult(
  ui: Pick<Ui, 'info' | 'warn' | 'error'>,
  sheet: Sheet,
  ...buttons: string[]
): ReturnType<Ui['info']> {
  const { title, verdict } = sheet;
  const facts = applicableEntries(sheet.facts).filter(([, , options]) => options?.as !== 'code');
  const warnings = warningsOf(sheet);
  const remarks = applicableEntries(sheet.notices).filter(({ tone }) => tone === 'info');
  const notes = remarks.filter(({ badge }) => badge === 'Note');
  const more = notes.length - MAX_NOTES;
  const text = applicableEntries([
    ...warnings,
    verdict ? noticeText(verdict) : `${resultLine({ title, facts })}.`,
    verdict?.code && `[${verdict.code}]`,
    ...remarks.filter((remark) => !notes.includes(remark)).map(noticeText),
    ...notes.slice(0, MAX_NOTES).map(noticeText),
    more > 0 && `Open the backup to see ${counted(more, 'more note')}.`,
  ]).join(' ');
  const level = verdict?.tone === 'bad' ? 'error' : warnings.length > 0 ? 'warn' : 'info';
  return ui[level](text, ...buttons);
}
