import type { RecipientReport } from '../../runtime/notifications/testNotifications';
import { applicableEntries, type Notice } from '../../core/model/sheet';
import { counted } from '../../text/figures';
import { editorAdvice } from '../ui/messages/errorMessage';
import type { Message } from '../ui/messages/message';

/** Says who got the test notification. The details have a paragraph for each recipient, failures first. */
export function testResultMessage(reports: readonly RecipientReport[]): Message {
  const failed = reports.filter(({ error }) => error !== undefined);
  const missed = reports.filter(({ arrived }) => !arrived);
  const whom = ([first, ...others]: readonly RecipientReport[]) =>
    first && others.length === 0 ? nameOf(first) : counted(others.length + 1, 'recipient');
  const waiting = failed.length > 0 ? ', but earlier ones are still waiting' : '';
  const text =
    missed.length > 0
      ? `The test notification did not reach ${whom(missed)}.`
      : `The test notification reached ${whom(reports)}${waiting}.`;
  return { text, notices: [...new Set([...failed, ...reports])].map(recipientNotice) };
}

/** Leaves out the field of the configuration: `policy.notices.0 (mail)` becomes `mail`. */
function nameOf({ recipient }: RecipientReport): string {
  return recipient.replace(/^\S+ \((.*)\)$/s, '$1');
}

function recipientNotice(report: RecipientReport): Notice {
  const { arrived, delivered, dropped, waiting, error } = report;
  const earlier = (count: number, what: string) =>
    count > 0 && `${counted(count, 'earlier notification')} ${what}.`;
  const sentences = applicableEntries([
    error?.message,
    earlier(delivered, 'delivered'),
    earlier(dropped, 'dropped'),
    earlier(waiting, 'still waiting'),
  ]);
  return {
    tone: error === undefined ? 'good' : 'bad',
    title: `${arrived ? 'Reached' : 'Did not reach'} ${nameOf(report)}`,
    text: sentences.join(' ') || undefined,
    next: error && editorAdvice(error),
    code: error?.code,
  };
}
