import * as vscode from 'vscode';
import { applicableEntries } from '../../../core/model/sheet';
import { editorText, printable } from '../../../text/escape';
import { withLocalTimes } from '../../../text/localTime';
import type { Decision } from './dialog';
import { DETAILS, detailsSheet, hasDetails, type Message } from './message';

/** VS Code cuts a message without buttons to one line of about this many characters. */
const MAX_ONE_LINE_CHARS = 56;

const SHOW = {
  info: 'showInformationMessage',
  warning: 'showWarningMessage',
  bad: 'showErrorMessage',
} as const;

/** Returns the button that was selected, in the notification or on the page with its details. */
export async function showNotification(
  tone: keyof typeof SHOW,
  shown: string | Message,
  buttons: readonly string[],
): Promise<string | undefined> {
  const message = typeof shown === 'string' ? { text: shown } : shown;
  const wouldBeCut = buttons.length === 0 && message.text.length > MAX_ONE_LINE_CHARS;
  const offered = hasDetails(message) || wouldBeCut ? [...buttons, DETAILS] : buttons;
  const answer = await vscode.window[SHOW[tone]](
    editorText(withLocalTimes(message.text)),
    ...offered,
  );
  if (answer !== DETAILS) return answer;
  const { showDetailsPage } = await import('./detailsPage');
  return showDetailsPage(detailsSheet(message, tone, buttons));
}

/** Shows a modal dialog. Details shows it again with all its text, because it would cover a page. */
export async function showDialog({
  more,
  unabridged,
  ...dialog
}: Decision): Promise<string | undefined> {
  const { message, detail, buttons, leave } = dialog;
  const options = { modal: true, ...(detail && { detail: printable(withLocalTimes(detail)) }) };
  const titles = applicableEntries([
    ...(unabridged === undefined ? buttons : []),
    (more ?? unabridged) !== undefined && DETAILS,
  ]);
  const items: vscode.MessageItem[] = titles.map((title) => ({ title }));
  if (leave !== undefined) items.push({ title: leave, isCloseAffordance: true });
  const answer = await vscode.window.showWarningMessage(printable(message), options, ...items);
  if (answer?.title === DETAILS) {
    const whole = [unabridged ?? detail, more].filter(Boolean).join('\n\n');
    return showDialog({ ...dialog, detail: whole });
  }
  return answer?.isCloseAffordance === true ? undefined : answer?.title;
}
