import {
  applicableEntries,
  factsWithValues,
  noticeText,
  type Sheet,
} from '../../../core/model/sheet';
import { warningsOf } from '../../../sheets/row';
import { bytesText, counted } from '../../../text/figures';
import { editorAdvice } from './errorMessage';
import { type Message, messageFrom } from './message';

/** A result as a notification. Its sentence is the worst news; a plain success has no details. */
export function resultMessage(sheet: Sheet): [level: 'info' | 'warn' | 'error', Message] {
  const { title, verdict, facts } = sheet;
  if (verdict?.tone === 'bad') {
    const { next, code, ...what } = verdict;
    return [
      'error',
      { ...messageFrom(noticeText(what)), next: next && editorAdvice(verdict), code },
    ];
  }
  const notices = applicableEntries(sheet.notices);
  const [warning] = warningsOf(sheet);
  if (warning !== undefined) {
    const others = notices.filter((notice) => notice.title !== warning);
    const first = notices.find((notice) => notice.title === warning);
    const advice = first?.next && editorAdvice(first);
    return [
      'warn',
      { ...messageFrom(warning), next: advice, notices: [...others, verdict], facts },
    ];
  }
  const sizes = factsWithValues(facts)
    .filter(([, , { as }]) => as === 'bytes')
    .map(([, bytes, { row }]) => (typeof row === 'string' ? row : bytesText(Number(bytes))));
  const size = sizes.length === 0 ? '' : ` (${sizes.join(', ')})`;
  const notes = notices.filter(({ isCounted }) => isCounted).length;
  const remark = notes === 0 ? '' : `, with ${counted(notes, 'note')}`;
  const text = verdict ? noticeText(verdict) : `${title}${size}${remark}.`;
  return ['info', notices.length === 0 ? { text } : { text, notices, facts }];
}
