import {
  MAX_DIALOG_LINES,
  MAX_LOSS_LINES,
  dialogLines,
} from '../../../src/vscode/ui/messages/dialog';

const QUOTED = /"[^"\n]*"|“[^”\n]*”|\([^)\n]*\)|\b(e\.g|i\.e)\./g;

/** Returns why a notification is too wordy, if it is: it must be one sentence, without an error code. */
export function notificationBreach(text: string, code?: string): string | undefined {
  if (/\[[a-z]+\.[A-Za-z]+\]/.test(text) || (code !== undefined && text.includes(code))) {
    return `A notification shows a code: ${text}`;
  }
  const isLonger = /[^.][.?!]\s+\S|\n/.test(text.trim().replace(QUOTED, 'x'));
  return isLonger ? `A notification has more than one sentence: ${text}` : undefined;
}

/** Returns why a dialog is too wordy before its details, if it is. */
export function dialogBreach(text: string): string | undefined {
  const lines = dialogLines(text);
  // The one dialog of a restore or a deletion names all its losses.
  const namesLosses = /^(Restore |Replace everything |Undo |Delete backup "|Delete \d+ backups\?)/;
  const limit = namesLosses.test(text) ? MAX_LOSS_LINES : MAX_DIALOG_LINES;
  return lines > limit ? `A dialog has ${lines} lines: ${text}` : undefined;
}

const breaches: string[] = [];

/** Keeps a breach for the end of the test, because a command would catch an exception. */
export function recordBreach(breach: string | undefined): void {
  if (breach !== undefined) breaches.push(breach);
}

/** Returns and forgets the recorded breaches. */
export function takeBreaches(): string[] {
  return breaches.splice(0);
}
